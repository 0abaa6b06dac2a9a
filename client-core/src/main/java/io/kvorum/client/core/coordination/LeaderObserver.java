package io.kvorum.client.core.coordination;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.RangeResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Observes the leader of an election.
///
/// ```java
/// LeaderObserver observer = new LeaderObserver(client, "scheduler");
/// while (true) {
///   observer.next().join().getKvsList().forEach(leader -> connectTo(leader.getValue()));
/// }
/// ```
///
/// Every leader and value is reported, however short-lived and however slow the caller, because the
/// leader is read *at the revision of each change*. If that revision has been compacted, the
/// observer skips to the current leader.
public final class LeaderObserver {
  /// Selects the current revision.
  private static final long CURRENT_REVISION = 0;

  private final CoordinationStore coordinationStore;
  private final ByteString name;

  /// The watch that fires when the last result becomes stale. Empty before the first result.
  private Optional<WatchSpec> nextChange = Optional.empty();

  public LeaderObserver(RpcClient client, String name) {
    this(new RemoteCoordinationStore(client), ByteString.copyFromUtf8(name));
  }

  /// Like [#LeaderObserver(RpcClient, String)], for binary names.
  public LeaderObserver(RpcClient client, ByteString name) {
    this(new RemoteCoordinationStore(client), name);
  }

  public LeaderObserver(CoordinationStore coordinationStore, ByteString name) {
    this.coordinationStore = coordinationStore;
    this.name = name;
  }

  /// Returns the leader and its value. The first call returns the current leader; later calls wait
  /// for the next leader or value. An empty response means that there is no leader.
  ///
  /// Must not be called again until the future completes. To stop observing, cancel the future
  /// before closing the client.
  public CompletableFuture<RangeResponse> next() {
    return RequestSequencer.run(coordinationStore, this::awaitAndRead);
  }

  private void awaitAndRead(RequestSequencer sequencer, CompletableFuture<RangeResponse> result) {
    if (nextChange.isEmpty()) {
      read(CURRENT_REVISION, sequencer, result);
    } else {
      List<WatchSpec> watches = List.of(nextChange.get());
      sequencer.submit(
          store -> store.awaitChange(watches),
          revision -> read(revision, sequencer, result),
          result::completeExceptionally);
    }
  }

  private void read(
      long revision, RequestSequencer sequencer, CompletableFuture<RangeResponse> result) {
    sequencer.submit(
        store -> store.get(QueuedKey.firstKeyRequest(name).revision(revision)),
        response -> {
          long readRevision =
              revision == CURRENT_REVISION ? response.getHeader().getRevision() : revision;
          nextChange = Optional.of(watchForChange(response).from(readRevision + 1));
          result.complete(response);
        },
        error -> {
          if (revision == CURRENT_REVISION) {
            result.completeExceptionally(error);
          } else {
            read(CURRENT_REVISION, sequencer, result);
          }
        });
  }

  private WatchSpec watchForChange(RangeResponse response) {
    return response.getKvsCount() == 0
        ? WatchSpec.of(QueuedKey.queueRange(name)).withoutDeletes()
        : WatchSpec.of(RequestRange.key(response.getKvs(0).getKey()));
  }
}
