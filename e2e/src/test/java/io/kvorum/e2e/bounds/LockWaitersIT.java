package io.kvorum.e2e.bounds;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.LockResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Calls blocked on a lock must use little server memory and no threads.
@Tag("full")
class LockWaitersIT {
  private static final int CALLS = 6_000;
  private static final long BYTES_PER_CALL = 16 << 10;
  private static final int OPERATIONS = 100;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /// Threads that start regardless of client activity.
  private static final int BACKGROUND_THREADS = 8;

  @TempDir private Path directory;

  @Test
  void thousandsOfBlockedCalls_useFewKilobytesEachAndNoThreads() throws Exception {
    try (ServerProcess server = ServerProcess.kvorum(directory)) {
      ManagedChannel channel = server.newChannel();
      KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
      long lease =
          LeaseGrpc.newBlockingStub(channel)
              .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3_600).build())
              .getID();
      acquireAllLocks(kv);
      int threadsBefore = startReadThreads(server, kv);
      BlockingQueue<Object> responses = new LinkedBlockingQueue<>();

      try (ResidentMemory memory = ResidentMemory.watch(server)) {
        for (int i = 0; i < CALLS; i++) {
          LockGrpc.newStub(channel)
              .lock(
                  LockRequest.newBuilder().setName(name(i)).setLease(lease).build(),
                  new Collector(responses));
        }
        awaitKeys(kv, 2 * CALLS);

        System.out.printf(
            "%d waiting calls: %d KiB each%n", CALLS, memory.growthBytes() / CALLS / 1024);
        assertThat(memory.growthBytes()).isLessThan(CALLS * BYTES_PER_CALL);
        assertThat(threads(server)).isLessThanOrEqualTo(threadsBefore + BACKGROUND_THREADS);
      }
      assertThat(responses).isEmpty();
      var _ = kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(holder(77)).build());
      assertThat(responses.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .isInstanceOfSatisfying(
              LockResponse.class,
              response -> assertThat(response.getKey().startsWith(name(77))).isTrue());
      channel.shutdownNow();
      ManagedChannel later = server.newChannel();
      // All holders except number 77, plus the lock its successor acquired.
      awaitKeys(KVGrpc.newBlockingStub(later), CALLS);
      later.shutdownNow();
    }
  }

  private static ByteString name(int lock) {
    return ByteString.copyFromUtf8("lock/%05d".formatted(lock));
  }

  private static ByteString holder(int lock) {
    return name(lock).concat(ByteString.copyFromUtf8("/holder"));
  }

  private static void acquireAllLocks(KVBlockingStub kv) {
    for (int i = 0; i < CALLS; i += OPERATIONS) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int lock = i; lock < i + OPERATIONS; lock++) {
        txn.addSuccess(
            RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(holder(lock))));
      }
      var _ = kv.txn(txn.build());
    }
  }

  private static void awaitKeys(KVBlockingStub kv, long count) throws InterruptedException {
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("lock/"))
            .setRangeEnd(ByteString.copyFromUtf8("lock0"))
            .setCountOnly(true)
            .build();
    await(count + " lock keys").until(() -> kv.range(all).getCount() == count);
  }

  /// A pool starts a thread for each of its first tasks, so the test's own counts would look like
  /// threads of the waiters. Returns the number of threads once a count adds none.
  private static int startReadThreads(ServerProcess server, KVBlockingStub kv)
      throws IOException, InterruptedException {
    int before;
    do {
      before = threads(server);
      awaitKeys(kv, CALLS);
    } while (threads(server) > before);
    return before;
  }

  private static int threads(ServerProcess server) throws IOException {
    for (String line :
        Files.readAllLines(Path.of("/proc", Long.toString(server.pid()), "status"))) {
      if (line.startsWith("Threads:")) {
        return Integer.parseInt(line.replaceAll("\\D", ""));
      }
    }
    throw new IOException("no number of threads");
  }

  private record Collector(BlockingQueue<Object> responses)
      implements StreamObserver<LockResponse> {
    @Override
    public void onNext(LockResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {
      responses.add(failure);
    }

    @Override
    public void onCompleted() {}
  }
}
