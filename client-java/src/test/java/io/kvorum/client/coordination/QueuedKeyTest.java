package io.kvorum.client.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.client.Get;
import io.kvorum.client.Txn;
import io.kvorum.client.WatchSpec;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/// Tests the queueing logic. Tests against real servers check that the requests select the right
/// keys.
class QueuedKeyTest {
  private static final ByteString NAME = ByteString.copyFromUtf8("n");
  private static final KeyValue OWN = pair("n/7", 5);
  private static final KeyValue BEFORE = pair("n/3", 4);

  private static KeyValue pair(String key, long created) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setCreateRevision(created)
        .build();
  }

  private static RangeResponse found(long revision, KeyValue... pairs) {
    return RangeResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setRevision(revision))
        .addAllKvs(List.of(pairs))
        .build();
  }

  /// Responds only when the test completes its futures. Runs tasks inline.
  private static final class SilentStore implements Store {
    final List<CompletableFuture<RangeResponse>> reads = new ArrayList<>();
    final List<CompletableFuture<Long>> changes = new ArrayList<>();
    List<WatchSpec> watches = List.of();

    @Override
    public CompletableFuture<TxnResponse> txn(Txn txn) {
      return new CompletableFuture<>();
    }

    @Override
    public CompletableFuture<RangeResponse> get(Get get) {
      reads.add(new CompletableFuture<>());
      return reads.get(reads.size() - 1);
    }

    @Override
    public CompletableFuture<Long> change(List<WatchSpec> specs) {
      watches = specs;
      changes.add(new CompletableFuture<>());
      return changes.get(changes.size() - 1);
    }

    @Override
    public boolean mayPass(Throwable failure) {
      return false;
    }

    @Override
    public Executor turns() {
      return Runnable::run;
    }
  }

  private final SilentStore store = new SilentStore();
  private final List<Object> told = new ArrayList<>();

  private void follow(RangeResponse place) {
    new QueuedKey(NAME, OWN.getKey(), OWN.getCreateRevision())
        .follow(
            new Steps(store),
            new QueuedKey.Follower() {
              @Override
              public void waits() {
                told.add("waits");
              }

              @Override
              public void isFirst(ResponseHeader header) {
                told.add(header.getRevision());
              }

              @Override
              public void isLost(Throwable reason) {
                told.add(reason);
              }
            });
    store.reads.get(0).complete(place);
  }

  /// Matches etcd's lease ID format.
  @Test
  void keysOfLeases_areHexadecimal_withASignIfNegative() {
    assertThat(QueuedKey.keyOf(NAME, 0x1fL).toStringUtf8()).isEqualTo("n/1f");
    assertThat(QueuedKey.keyOf(NAME, -31).toStringUtf8()).isEqualTo("n/-1f");
    assertThat(QueuedKey.keyOf(NAME, Long.MIN_VALUE).toStringUtf8())
        .isEqualTo("n/-8000000000000000");
  }

  @Test
  void key_aloneInItsQueue_isTheFirstAndIsWatched() {
    follow(found(5, OWN));

    assertThat(told).containsExactly(5L);
    assertThat(store.watches).containsExactly(WatchSpec.of("n/7").withoutPuts().from(6));
  }

  @Test
  void keyBehindAnother_whosePlaceBecomesFree_looksAgain() {
    follow(found(5, OWN, BEFORE));
    assertThat(told).containsExactly("waits");
    assertThat(store.watches).hasSize(2);

    store.changes.get(0).complete(9L);
    store.reads.get(1).complete(found(9, OWN));

    assertThat(told).containsExactly("waits", 9L);
  }

  @Test
  void keyThatIsGone_isLost_evenIfItsPredecessorIsStillThere() {
    follow(found(5, OWN, BEFORE));

    store.changes.get(0).complete(6L);
    store.reads.get(1).complete(found(6, BEFORE));

    assertThat(told).hasSize(2).last().isInstanceOf(LostException.class);
    assertThat(store.changes).hasSize(1);
  }
}
