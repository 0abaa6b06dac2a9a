package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Clients that repeatedly connect, write a key, read it back and disconnect. A refused or dropped
/// connection counts as a failure. A request is retried only if a member reports that it timed out.
final class ShortLivedClients implements AutoCloseable {
  private static final int CLIENTS_PER_MEMBER = 2;
  private static final int CALL_SECONDS = 20;
  private static final int PAUSE_MILLIS = 20;

  private final List<Thread> threads = new ArrayList<>();
  private final Map<String, ChannelCredentials> lastUsed = new ConcurrentHashMap<>();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final AtomicInteger iterations = new AtomicInteger();
  private final AtomicInteger retries = new AtomicInteger();
  private volatile ChannelCredentials credentials;
  private volatile boolean isStopped;

  ShortLivedClients(List<String> endpoints, ChannelCredentials credentials) {
    this.credentials = credentials;
    for (int i = 0; i < endpoints.size() * CLIENTS_PER_MEMBER; i++) {
      String name = "passing-" + i;
      String endpoint = endpoints.get(i % endpoints.size());
      threads.add(Thread.ofPlatform().name(name).daemon().start(() -> run(name, endpoint)));
    }
  }

  private void run(String name, String endpoint) {
    try {
      while (!isStopped) {
        ChannelCredentials used = credentials;
        while (!runOnce(name, endpoint, used)) {
          retries.incrementAndGet();
        }
        lastUsed.put(name, used);
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
      }
    } catch (StatusRuntimeException | InterruptedException e) {
      failures.add("%s at %s after %d visits: %s".formatted(name, endpoint, iterations.get(), e));
    }
  }

  /// Returns false if a request timed out in the cluster.
  private boolean runOnce(String name, String endpoint, ChannelCredentials used)
      throws InterruptedException {
    ManagedChannel channel = Grpc.newChannelBuilder(endpoint, used).disableRetry().build();
    try {
      KVGrpc.KVBlockingStub kv =
          KVGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
      ByteString key = ByteString.copyFromUtf8(name);
      ByteString value = ByteString.copyFromUtf8(Integer.toString(iterations.incrementAndGet()));
      var _ = kv.put(PutRequest.newBuilder().setKey(key).setValue(value).build());
      ByteString read =
          kv.range(RangeRequest.newBuilder().setKey(key).build()).getKvs(0).getValue();
      if (!read.equals(value)) {
        failures.add("%s wrote %s and read %s".formatted(name, value, read));
      }
      return true;
    } catch (StatusRuntimeException e) {
      if (String.valueOf(e.getStatus().getDescription()).startsWith("etcdserver: ")) {
        return false;
      }
      throw e;
    } finally {
      boolean _ = channel.shutdownNow().awaitTermination(CALL_SECONDS, TimeUnit.SECONDS);
    }
  }

  /// Switches the clients to new credentials and waits until none uses the old ones.
  void switchCredentials(ChannelCredentials next) {
    credentials = next;
    await("all clients to use the new credentials")
        .until(() ->
            !failures.isEmpty()
                || Collections.frequency(lastUsed.values(), next) == threads.size());
    assertThat(failures).isEmpty();
  }

  /// Stops the clients and returns a summary. Fails if any call failed.
  String finish() throws InterruptedException {
    isStopped = true;
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(failures).isEmpty();
    return "%d connections, %d requests repeated".formatted(iterations.get(), retries.get());
  }

  @Override
  public void close() {
    isStopped = true;
  }
}
