package io.kvorum.e2e.badinput;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.kvorum.e2e.badinput.InvalidRequests.InvalidRequest;
import io.kvorum.embedded.TestCluster;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Sends requests that are invalid or not allowed in the current state. Each must fail with the
/// documented code and message, change nothing, and leave the server working.
///
/// All tests share one server, in the state that [InvalidRequests] expects.
class BadRequestsIT {
  private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

  private static TestCluster server;
  private static TestClient client;

  @BeforeAll
  static void start() {
    server = TestCluster.start();
    client = TestClient.of(server);
    for (String key : new String[] {"a", "b", "c", "d", "e", "b"}) {
      client.put(key, "value of " + key);
    }
    client
        .kv()
        .compact(
            CompactionRequest.newBuilder().setRevision(InvalidRequests.COMPACTED_REVISION).build());
    client
        .lease()
        .leaseGrant(
            LeaseGrantRequest.newBuilder()
                .setID(InvalidRequests.EXISTING_LEASE)
                .setTTL(600)
                .build());
    assertThat(client.hash().getHeader().getRevision()).isEqualTo(InvalidRequests.CURRENT_REVISION);
  }

  @AfterAll
  static void stop() {
    client.close();
    server.close();
  }

  @ParameterizedTest
  @MethodSource("io.kvorum.e2e.badinput.InvalidRequests#all")
  void badRequest_isRejectedWithDocumentedErrorAndChangesNothing(InvalidRequest bad) {
    HashKVResponse before = client.hash();

    StatusRuntimeException rejection =
        catchThrowableOfType(StatusRuntimeException.class, () -> bad.request().accept(client));

    assertThat(rejection).as("rejection").isNotNull();
    assertThat(rejection.getStatus().getCode()).isEqualTo(bad.code());
    assertThat(rejection.getStatus().getDescription()).isEqualTo(bad.message());
    HashKVResponse after = client.hash();
    assertThat(after.getHash()).isEqualTo(before.getHash());
    assertThat(after.getHeader().getRevision()).isEqualTo(InvalidRequests.CURRENT_REVISION);
    assertThat(after.getCompactRevision()).isEqualTo(InvalidRequests.COMPACTED_REVISION);
    assertThat(client.get("a").getKvs(0).getValue().toStringUtf8()).isEqualTo("value of a");
  }

  @Test
  void rangeEndBelowKey_readAndDeleted_isAnEmptyRange() {
    var read = client.kv().range(range("d").setRangeEnd(key("b")).build());
    var deleted =
        client
            .kv()
            .deleteRange(
                DeleteRangeRequest.newBuilder().setKey(key("d")).setRangeEnd(key("b")).build());

    assertThat(read.getCount()).isZero();
    assertThat(read.getKvsList()).isEmpty();
    assertThat(deleted.getDeleted()).isZero();
    assertThat(deleted.getHeader().getRevision()).isEqualTo(InvalidRequests.CURRENT_REVISION);
  }

  @Test
  void negativeLimitAndRevision_read_meanUnlimitedAndLatest() {
    var read =
        client.kv().range(range("a").setRangeEnd(ALL_KEYS).setLimit(-3).setRevision(-9).build());

    assertThat(read.getKvsCount()).isEqualTo(5);
    assertThat(read.getMore()).isFalse();
    assertThat(read.getHeader().getRevision()).isEqualTo(InvalidRequests.CURRENT_REVISION);
  }

  @Test
  void negativeFilters_read_excludeAllKeysAboveThem() {
    var below = client.kv().range(range("a").setMaxModRevision(-1).build());
    var above = client.kv().range(range("a").setMinCreateRevision(-1).build());

    assertThat(below.getKvsCount()).isZero();
    assertThat(below.getCount()).isEqualTo(1);
    assertThat(above.getKvsCount()).isEqualTo(1);
  }

  @Test
  void badWatchers_createdOnOneStream_areCanceledIndividually() throws Exception {
    BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
    StreamObserver<WatchRequest> requests =
        WatchGrpc.newStub(client.channel()).watch(QueueingObserver.into(responses));

    requests.onNext(watch(WatchCreateRequest.newBuilder().setKey(key("d")).setRangeEnd(key("b"))));
    requests.onNext(watch(WatchCreateRequest.newBuilder().setKey(key("a")).setStartRevision(-1)));
    requests.onNext(watch(WatchCreateRequest.newBuilder().setKey(key("a")).setWatchId(5)));
    requests.onNext(watch(WatchCreateRequest.newBuilder().setKey(key("b")).setWatchId(5)));
    requests.onNext(watch(WatchCreateRequest.newBuilder().setKey(key("a")).setStartRevision(1)));
    requests.onNext(WatchRequest.getDefaultInstance());
    requests.onNext(
        watch(
            WatchCreateRequest.newBuilder()
                .setKey(ALL_KEYS)
                .setRangeEnd(ALL_KEYS)
                .setStartRevision(InvalidRequests.CURRENT_REVISION)));

    assertRejected(next(responses), "mvcc: watcher range is empty");
    assertRejected(next(responses), InvalidRequests.COMPACTED_ERROR);
    assertThat(next(responses).getWatchId()).isEqualTo(5);
    assertRejected(next(responses), "mvcc: duplicate watch ID provided on the WatchStream");
    WatchResponse late = next(responses);
    assertThat(late.getCreated()).isTrue();
    assertThat(late.getCanceled()).isFalse();
    WatchResponse canceled = next(responses);
    assertThat(canceled.getWatchId()).isEqualTo(late.getWatchId());
    assertThat(canceled.getCanceled()).isTrue();
    assertThat(canceled.getCompactRevision()).isEqualTo(InvalidRequests.COMPACTED_REVISION);
    assertThat(next(responses).getCreated()).isTrue();
    assertThat(next(responses).getEvents(0).getKv().getModRevision())
        .isEqualTo(InvalidRequests.CURRENT_REVISION);
    requests.onCompleted();
  }

  private static void assertRejected(WatchResponse response, String reason) {
    assertThat(response.getCreated()).isTrue();
    assertThat(response.getCanceled()).isTrue();
    assertThat(response.getWatchId()).isEqualTo(-1);
    assertThat(response.getCancelReason()).isEqualTo(reason);
  }

  private static WatchResponse next(BlockingQueue<WatchResponse> responses)
      throws InterruptedException {
    WatchResponse response = responses.poll(10, TimeUnit.SECONDS);
    assertThat(response).as("watch response").isNotNull();
    return response;
  }

  private static WatchRequest watch(WatchCreateRequest.Builder create) {
    return WatchRequest.newBuilder().setCreateRequest(create).build();
  }

  private static ByteString key(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static RangeRequest.Builder range(String key) {
    return RangeRequest.newBuilder().setKey(key(key));
  }
}
