package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.WatchCompactedException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests Kvorum's own Java client with a real server.
@Tag("full")
@KvorumTest
class KvorumClientIT {
  private static final int WAIT_SECONDS = 30;

  private TestMember server;
  private RpcClient client;

  @BeforeEach
  void connect(TestCluster kvorum) {
    server = kvorum.members().getFirst();
    client =
        RpcClient.builder(kvorum.endpoints()).callTimeout(Duration.ofSeconds(WAIT_SECONDS)).build();
  }

  @AfterEach
  void close() {
    client.close();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /// Records watch callbacks.
  private static final class RecordingListener implements WatchObserver {
    final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
    final BlockingQueue<Long> progress = new LinkedBlockingQueue<>();
    final BlockingQueue<RpcException> errors = new LinkedBlockingQueue<>();

    @Override
    public void onEvents(List<Event> newEvents) {
      events.addAll(newEvents);
    }

    @Override
    public void onProgress(long revision) {
      progress.add(revision);
    }

    @Override
    public void onError(RpcException reason) {
      errors.add(reason);
    }

    /// Consumes events up to revision `last` and returns their revisions.
    List<Long> revisionsUpTo(long last) throws InterruptedException {
      List<Long> revisions = new ArrayList<>();
      while (revisions.isEmpty() || revisions.getLast() < last) {
        revisions.add(take(events).getKv().getModRevision());
      }
      return revisions;
    }
  }

  private static <T> T take(BlockingQueue<T> queue) throws InterruptedException {
    T taken = queue.poll(WAIT_SECONDS, TimeUnit.SECONDS);
    assertThat(taken).isNotNull();
    return taken;
  }

  @Test
  void writtenKeys_readWithAllOptions_andDeleted() {
    client.kv().put("a/1", "one").join();
    long revision = client.kv().put("a/2", "two").join().getHeader().getRevision();
    KeyValue before = client.kv().put(Put.of("a/2", "again").withPrevKv()).join().getPrevKv();
    client.kv().put("b", "other").join();

    RangeResponse page =
        client.kv().get(Get.prefix("a/").limit(1).sorted(SortTarget.KEY, SortOrder.DESCEND)).join();
    assertThat(before.getValue()).isEqualTo(bytes("two"));
    assertThat(page.getKvs(0).getValue()).isEqualTo(bytes("again"));
    assertThat(page.getMore()).isTrue();
    assertThat(page.getCount()).isEqualTo(2);
    assertThat(client.kv().get(Get.of("a/2").revision(revision)).join().getKvs(0).getValue())
        .isEqualTo(bytes("two"));
    assertThat(client.kv().get(Get.of("b").serializable().keysOnly()).join().getKvs(0).getValue())
        .isEqualTo(ByteString.EMPTY);
    assertThat(client.kv().get(Get.of(RequestRange.all()).countOnly()).join().getCount())
        .isEqualTo(3);
    assertThat(client.kv().delete(Delete.prefix("a/").withPrevKv()).join().getPrevKvsCount())
        .isEqualTo(2);
    assertThat(client.kv().delete("b").join().getDeleted()).isEqualTo(1);
    assertThat(client.kv().get(Get.of(RequestRange.all())).join().getKvsList()).isEmpty();
  }

  @Test
  void transaction_withAllCompares_runsOneBranchIncludingNestedTxn() {
    RequestRange key = RequestRange.key("k");
    long revision = client.kv().put("k", "old").join().getHeader().getRevision();

    TxnResponse outcome =
        client
            .kv()
            .txn(
                Txn.when(
                        Guard.present("k"),
                        Guard.absent("none"),
                        Guard.version(key, CompareResult.EQUAL, 1),
                        Guard.modRevision(key, CompareResult.LESS, revision + 1),
                        Guard.value(key, CompareResult.NOT_EQUAL, bytes("new")),
                        Guard.lease(key, CompareResult.EQUAL, 0))
                    .then(
                        Put.of("k", "new"),
                        Txn.when(Guard.value(key, CompareResult.EQUAL, bytes("old")))
                            .then(Get.of("k"))
                            .otherwise(Put.of("wrong", "branch")))
                    .otherwise(Delete.of("k")))
            .join();

    assertThat(outcome.getSucceeded()).isTrue();
    TxnResponse nested = outcome.getResponses(1).getResponseTxn();
    assertThat(nested.getResponses(0).getResponseRange().getKvs(0).getValue())
        .isEqualTo(bytes("new"));
    assertThat(
            client
                .kv()
                .txn(Txn.when(Guard.absent("k")).otherwise(Get.of("k")))
                .join()
                .getResponses(0)
                .getResponseRange()
                .getCount())
        .isEqualTo(1);
  }

  @Test
  void rejectedWrite_isNotApplied() {
    CompletionException failed =
        catchThrowableOfType(
            CompletionException.class, () -> client.kv().put(Put.of("k", "v").lease(5)).join());

    assertThat(failed)
        .cause()
        .isInstanceOfSatisfying(
            RpcException.class,
            failure -> {
              assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
              assertThat(failure).hasMessage("etcdserver: requested lease not found");
            });
  }

  @Test
  void watch_serverCrashedAndRestarted_seesEveryRevisionOnce() throws Exception {
    RecordingListener recordingListener = new RecordingListener();
    long start = client.watch().watch(WatchSpec.prefix("w/"), recordingListener).created().get();
    for (int i = 0; i < 20; i++) {
      client.kv().put("w/" + i, "before").get();
    }
    List<CompletableFuture<?>> inFlight = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      inFlight.add(client.kv().put("w/" + i, "when it crashes"));
    }

    server.crash();
    server.restart();

    for (CompletableFuture<?> put : inFlight) {
      Throwable failure =
          put.handle((response, error) -> error).get(WAIT_SECONDS, TimeUnit.SECONDS);
      if (failure instanceof RpcException e) {
        assertThat(e.outcome()).as("%s", e).isEqualTo(Outcome.UNKNOWN);
      }
    }
    long last = 0;
    for (int i = 0; i < 20; i++) {
      last = client.kv().put("w/" + i, "after").get().getHeader().getRevision();
    }

    assertThat(recordingListener.revisionsUpTo(last))
        .containsExactlyElementsOf(LongStream.rangeClosed(start + 1, last).boxed().toList());
    assertThat(recordingListener.events).isEmpty();
    assertThat(recordingListener.errors).isEmpty();
  }

  @Test
  void watch_ofCompactedHistory_reportsCompactRevision() throws Exception {
    long first = client.kv().put("k", "1").get().getHeader().getRevision();
    long revision = client.kv().put("k", "2").get().getHeader().getRevision();
    client.kv().compact(revision).get();
    RecordingListener recordingListener = new RecordingListener();

    client.watch().watch(WatchSpec.of("k").from(first), recordingListener);

    assertThat(take(recordingListener.errors))
        .isInstanceOfSatisfying(
            WatchCompactedException.class,
            compacted -> assertThat(compacted.compactedRevision()).isEqualTo(revision));
    client.watch().watch(WatchSpec.of("k").from(revision), recordingListener);
    assertThat(take(recordingListener.events).getKv().getValue()).isEqualTo(bytes("2"));
  }

  @Test
  void watch_ofLargeRevision_deliversItInOneCallback() throws Exception {
    ByteString value = ByteString.copyFrom(new byte[1 << 20]);
    long first = client.kv().put("l/0", "first").get().getHeader().getRevision();
    for (int i = 0; i < 6; i++) {
      client.kv().put(Put.of(bytes("l/" + i), value)).get();
    }
    long last = client.kv().delete(Delete.prefix("l/")).get().getHeader().getRevision();
    BlockingQueue<Long> sizes = new LinkedBlockingQueue<>();
    WatchObserver listener =
        new WatchObserver() {
          @Override
          public void onEvents(List<Event> events) {
            if (events.getLast().getKv().getModRevision() == last) {
              sizes.add(
                  events.stream()
                      .filter(event -> event.getKv().getModRevision() == last)
                      .mapToLong(event -> event.getPrevKv().getValue().size() >> 20)
                      .sum());
            }
          }

          @Override
          public void onError(RpcException reason) {
            sizes.add(-1L);
          }
        };

    client.watch().watch(WatchSpec.prefix("l/").from(first).withPrevKv(), listener);

    assertThat(take(sizes)).as("MiB of previous values in one call").isEqualTo(6);
  }

  @Test
  void progress_requested_isReported() throws Exception {
    RecordingListener recordingListener = new RecordingListener();
    client.watch().watch(WatchSpec.of("k"), recordingListener).created().get();
    long revision = client.kv().put("other", "1").get().getHeader().getRevision();

    client.watch().requestProgress();

    assertThat(take(recordingListener.progress)).isGreaterThanOrEqualTo(revision);
  }

  @Test
  void lease_keptAliveAcrossRestart_thenRevoked_deletesItsKey() throws Exception {
    long id = client.lease().grant(Duration.ofSeconds(60)).get().getID();
    client.kv().put(Put.of("k", "v").lease(id)).get();
    KeepAlive keepAlive = client.lease().keepAlive(id, Duration.ofSeconds(60));
    awaitRenewals(keepAlive, 1);

    server.crash();
    server.restart();

    awaitRenewals(keepAlive, 2);
    assertThat(client.lease().timeToLiveWithKeys(id).get().getKeysList())
        .containsExactly(bytes("k"));
    client.lease().revoke(id).get();
    assertThat(client.lease().timeToLive(id).get().getTTL()).isEqualTo(-1);
    assertThat(client.kv().get("k").get().getCount()).isZero();
    keepAlive.close();
  }

  @Test
  void shortLease_keptAlive_survivesUntilRevoked() throws Exception {
    long id = client.lease().grant(Duration.ofSeconds(2)).get().getID();
    KeepAlive keepAlive = client.lease().keepAlive(id, Duration.ofSeconds(2));

    awaitRenewals(keepAlive, 5);
    assertThat(client.lease().timeToLive(id).get().getTTL()).isNotNegative();
    client.lease().revoke(id).get();

    assertThat(keepAlive.lost().get(WAIT_SECONDS, TimeUnit.SECONDS))
        .hasMessage("etcdserver: requested lease not found");
  }

  private static void awaitRenewals(KeepAlive keepAlive, long count) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
    while (keepAlive.renewals() < count) {
      assertThat(System.nanoTime()).isLessThan(deadlineNanos);
      Thread.sleep(10);
    }
  }
}
