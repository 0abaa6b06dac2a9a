package io.kvorum.client.core;

import static io.kvorum.client.core.ScriptedServer.take;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.core.coordination.LockHandle;
import io.kvorum.client.core.coordination.Session;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests locks against a server that drops responses or does not respond.
class CoordinationIT {
  private static final String NAME = "n";
  private static final ByteString KEY = ByteString.copyFromUtf8("n/abc");
  private static final long CREATED = 5;

  private ScriptedServer server;
  private RpcClient client;

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer();
    client = RpcClient.of(server.endpoint());
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private static RangeResponse queue(KeyValue ownKey) {
    return RangeResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setRevision(CREATED))
        .addKvs(ownKey)
        .build();
  }

  private static KeyValue keyValue(ByteString key, long created) {
    return KeyValue.newBuilder().setKey(key).setCreateRevision(created).build();
  }

  /// Scripts the server to respond that the key was created and is queued behind these keys.
  private void enqueueBehind(KeyValue... predecessors) {
    RangeResponse ownKey = queue(keyValue(KEY, CREATED));
    server.txnResponse =
        TxnResponse.newBuilder()
            .setSucceeded(true)
            .setHeader(ownKey.getHeader())
            .addResponses(ResponseOp.getDefaultInstance())
            .addResponses(ResponseOp.newBuilder().setResponseRange(ownKey))
            .build();
    server.rangeResponse = ownKey.toBuilder().addAllKvs(List.of(predecessors)).build();
  }

  private static <T> T result(CompletableFuture<T> future) throws Exception {
    return future.get(ScriptedServer.WAIT_SECONDS, TimeUnit.SECONDS);
  }

  private void awaitRequests(Class<?> type, int count) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(ScriptedServer.WAIT_SECONDS);
    while (server.received.stream().filter(type::isInstance).count() < count) {
      assertThat(System.nanoTime()).as("%s", server.received).isLessThan(deadlineNanos);
      TimeUnit.MILLISECONDS.sleep(1);
    }
  }

  private static WatchCreateRequest created(
      ScriptedServer.Stream<WatchRequest, WatchResponse> watches, long id)
      throws InterruptedException {
    WatchCreateRequest request = watches.next().getCreateRequest();
    watches.responses().onNext(WatchResponse.newBuilder().setCreated(true).setWatchId(id).build());
    return request;
  }

  /// The first lock request is still in flight when the retry succeeds. It must not recreate the
  /// key after the lock is released.
  @Test
  void timedOutRequest_arrivesLate_doesNotReacquireLock() throws Exception {
    Session session = result(Session.open(client, Duration.ofMinutes(10)));
    server.failures.add(Status.UNAVAILABLE.withDescription("etcdserver: request timed out"));
    enqueueBehind();

    LockHandle lockHandle = result(session.lock(NAME));
    assertThat(lockHandle.fencingToken()).isEqualTo(CREATED);
    assertThat(server.received.stream().filter(TxnRequest.class::isInstance))
        .as("the same request, twice")
        .hasSize(2)
        .containsOnly(server.received.get(1));
    assertThat(created(take(server.watches), 0).getStartRevision()).isEqualTo(CREATED + 1);
    lockHandle.close();
    var watches = take(server.watches); // starts once the key has been deleted
    assertThat(created(watches, 0).getKey()).isEqualTo(KEY);
    watches
        .responses()
        .onNext(
            WatchResponse.newBuilder()
                .addEvents(Event.newBuilder().setKv(keyValue(KEY, 8).toBuilder().setModRevision(8)))
                .build());

    awaitRequests(TxnRequest.class, 4); // two to acquire, two to release
  }

  @Test
  void historyCompacted_beforeWatchStarts_rereadsQueue() throws Exception {
    Session session = result(Session.open(client, Duration.ofMinutes(10)));
    enqueueBehind(keyValue(ByteString.copyFromUtf8("n/1"), 4));
    CompletableFuture<LockHandle> acquisition = session.lock(NAME);
    var watches = take(server.watches);
    assertThat(created(watches, 0).getKey()).isEqualTo(KEY);
    assertThat(created(watches, 1).getKey().toStringUtf8()).isEqualTo("n/1");
    assertThat(acquisition).isNotDone();
    server.rangeResponse = queue(keyValue(KEY, CREATED));

    watches
        .responses()
        .onNext(
            WatchResponse.newBuilder()
                .setWatchId(1)
                .setCanceled(true)
                .setCompactRevision(50)
                .build());

    assertThat(result(acquisition).isHeld()).isTrue();
  }

  @Test
  void session_notRenewed_expiresWithItsLocks() throws Exception {
    Session session = result(Session.open(client, Duration.ofSeconds(1)));
    enqueueBehind();
    LockHandle lockHandle = result(session.lock(NAME));

    assertThat(result(lockHandle.lost())).hasMessageContaining("the session has terminated");
    assertThat(lockHandle.isHeld()).isFalse();
    assertThat(session.lock(NAME)).failsWithin(Duration.ofSeconds(ScriptedServer.WAIT_SECONDS));
  }

  @Test
  void clientClosed_notifiesHolderThatLockIsNoLongerRenewed() throws Exception {
    Session session = result(Session.open(client, Duration.ofMinutes(10)));
    enqueueBehind();
    LockHandle lockHandle = result(session.lock(NAME));

    client.close();

    assertThat(result(lockHandle.lost())).hasMessageContaining("the client was closed");
    assertThat(lockHandle.isHeld()).isFalse();
  }
}
