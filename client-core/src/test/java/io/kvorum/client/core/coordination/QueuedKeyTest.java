package io.kvorum.client.core.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.WatchSpec;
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
  private static final KeyValue OWN_KEY = keyValue("n/7", 5);
  private static final KeyValue PREDECESSOR = keyValue("n/3", 4);

  private static KeyValue keyValue(String key, long created) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setCreateRevision(created)
        .build();
  }

  private static RangeResponse rangeResponse(long revision, KeyValue... kvs) {
    return RangeResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setRevision(revision))
        .addAllKvs(List.of(kvs))
        .build();
  }

  /// Responds only when the test completes its futures. Runs tasks inline.
  private static final class ManualStore implements CoordinationStore {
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
    public CompletableFuture<Long> awaitChange(List<WatchSpec> specs) {
      watches = specs;
      changes.add(new CompletableFuture<>());
      return changes.get(changes.size() - 1);
    }

    @Override
    public boolean isRetryable(Throwable failure) {
      return false;
    }

    @Override
    public Executor serialExecutor() {
      return Runnable::run;
    }
  }

  private final ManualStore store = new ManualStore();
  private final List<Object> notifications = new ArrayList<>();

  private void follow(RangeResponse position) {
    new QueuedKey(NAME, OWN_KEY.getKey(), OWN_KEY.getCreateRevision())
        .track(
            new RequestSequencer(store),
            new QueuedKey.Listener() {
              @Override
              public void onWaiting() {
                notifications.add("waits");
              }

              @Override
              public void onAcquired(ResponseHeader header) {
                notifications.add(header.getRevision());
              }

              @Override
              public void onLost(Throwable reason) {
                notifications.add(reason);
              }
            });
    store.reads.get(0).complete(position);
  }

  /// Matches etcd's lease ID format.
  @Test
  void leaseKeys_areSignedHexadecimal() {
    assertThat(QueuedKey.keyForLease(NAME, 0x1fL).toStringUtf8()).isEqualTo("n/1f");
    assertThat(QueuedKey.keyForLease(NAME, -31).toStringUtf8()).isEqualTo("n/-1f");
    assertThat(QueuedKey.keyForLease(NAME, Long.MIN_VALUE).toStringUtf8())
        .isEqualTo("n/-8000000000000000");
  }

  @Test
  void key_aloneInQueue_isFirstAndWatched() {
    follow(rangeResponse(5, OWN_KEY));

    assertThat(notifications).containsExactly(5L);
    assertThat(store.watches).containsExactly(WatchSpec.of("n/7").withoutPuts().from(6));
  }

  @Test
  void queuedKey_predecessorDeleted_rereadsQueue() {
    follow(rangeResponse(5, OWN_KEY, PREDECESSOR));
    assertThat(notifications).containsExactly("waits");
    assertThat(store.watches).hasSize(2);

    store.changes.get(0).complete(9L);
    store.reads.get(1).complete(rangeResponse(9, OWN_KEY));

    assertThat(notifications).containsExactly("waits", 9L);
  }

  @Test
  void deletedKey_isLost_evenIfPredecessorExists() {
    follow(rangeResponse(5, OWN_KEY, PREDECESSOR));

    store.changes.get(0).complete(6L);
    store.reads.get(1).complete(rangeResponse(6, PREDECESSOR));

    assertThat(notifications).hasSize(2).last().isInstanceOf(LockLostException.class);
    assertThat(store.changes).hasSize(1);
  }
}
