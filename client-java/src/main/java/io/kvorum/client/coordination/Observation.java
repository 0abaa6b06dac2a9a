package io.kvorum.client.coordination;

import com.google.protobuf.ByteString;
import io.kvorum.client.Client;
import io.kvorum.client.KeyRange;
import io.kvorum.client.WatchSpec;
import io.kvorum.proto.etcd.RangeResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Observes the leader of an election.
///
/// ```java
/// LeaderObserver office = new LeaderObserver(client, "office");
/// while (true) {
///   office.next().join().getKvsList().forEach(leader -> connectTo(leader.getValue()));
/// }
/// ```
///
/// Every leader and value is reported, however short-lived and however slow the caller, because the
/// leader is read *at the revision of each change*. If that revision has been compacted, the
/// observer skips to the current leader.
public final class Observation {
  /// Selects the current revision.
  private static final long NEWEST = 0;

  private final Store store;
  private final ByteString name;

  /// The watch that fires when the last result becomes stale. Empty before the first result.
  private Optional<WatchSpec> change = Optional.empty();

  public Observation(Client client, String name) {
    this(new ClientStore(client), ByteString.copyFromUtf8(name));
  }

  /// Like [#Observation(Client, String)], for binary names.
  public Observation(Client client, ByteString name) {
    this(new ClientStore(client), name);
  }

  public Observation(Store store, ByteString name) {
    this.store = store;
    this.name = name;
  }

  /// Returns the leader and its value. The first call returns the current leader; later calls wait
  /// for the next leader or value. An empty response means that there is no leader.
  ///
  /// Must not be called again until the future completes. To stop observing, cancel the future
  /// before closing the client.
  public CompletableFuture<RangeResponse> next() {
    CompletableFuture<RangeResponse> result = new CompletableFuture<>();
    Steps steps = new Steps(store);
    store.turns().execute(() -> begin(steps, result));
    var unused = result.whenComplete((answer, failure) -> store.turns().execute(steps::end));
    return result;
  }

  private void begin(Steps steps, CompletableFuture<RangeResponse> result) {
    if (change.isEmpty()) {
      read(NEWEST, steps, result);
    } else {
      List<WatchSpec> awaited = List.of(change.get());
      steps.next(
          requests -> requests.change(awaited),
          revision -> read(revision, steps, result),
          result::completeExceptionally);
    }
  }

  private void read(long revision, Steps steps, CompletableFuture<RangeResponse> result) {
    steps.next(
        requests -> requests.get(QueuedKey.first(name).revision(revision)),
        answer -> {
          long at = revision == NEWEST ? answer.getHeader().getRevision() : revision;
          change = Optional.of(changeOf(answer).from(at + 1));
          result.complete(answer);
        },
        why -> {
          if (revision == NEWEST) {
            result.completeExceptionally(why);
          } else {
            read(NEWEST, steps, result);
          }
        });
  }

  private WatchSpec changeOf(RangeResponse answer) {
    return answer.getKvsCount() == 0
        ? WatchSpec.of(QueuedKey.queue(name)).withoutDeletes()
        : WatchSpec.of(KeyRange.key(answer.getKvs(0).getKey()));
  }
}
