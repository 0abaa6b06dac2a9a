package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.SimulatedHistory.Op;
import java.util.List;
import java.util.Set;

/// A hub with one event loop and one worker, both driven by the test.
final class WatchHubFixture {
  final SimulatedHistory history;
  final TaskQueue loop = new TaskQueue();
  final TaskQueue workers = new TaskQueue();
  final WatchHub hub;
  long nanos;

  WatchHubFixture(WatchLimits limits) {
    this(limits, Integer.MAX_VALUE);
  }

  /// @param maxChanges the maximum number of changes in a revision that is read in one slice
  WatchHubFixture(WatchLimits limits, int maxChanges) {
    history = new SimulatedHistory(maxChanges);
    hub = new WatchHub(history, -1, limits, workers, () -> nanos);
  }

  static WatchHubFixture withDefaults() {
    return new WatchHubFixture(WatchLimits.DEFAULT);
  }

  /// Writes and publishes one revision. The event loop sees it later.
  void publish(Op... ops) {
    List<ChangeSet> changes = history.write(List.of(ops)).stream().toList();
    hub.publish(changes, history.currentRevision(), history.compactedRevision());
  }

  void put(String key) {
    publish(Op.put(key, "v"));
  }

  void compact(long revision) {
    history.compact(revision);
    hub.publish(List.of(), history.currentRevision(), revision);
  }

  void settle() {
    TaskQueue.runAll(loop, workers);
  }

  static CreateWatchRequest fromNow(String key, CreateWatchRequest.Option... options) {
    return watch(key, "", new CreateWatchRequest.Start.Now(), options);
  }

  static CreateWatchRequest fromRevision(
      long revision, String key, CreateWatchRequest.Option... options) {
    return watch(key, "", new CreateWatchRequest.Start.At(revision), options);
  }

  static CreateWatchRequest watch(
      String key,
      String end,
      CreateWatchRequest.Start start,
      CreateWatchRequest.Option... options) {
    KeyRange range = KeyRange.of(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(end));
    return new CreateWatchRequest(
        new CreateWatchRequest.WatcherId.Auto(), range, start, Set.of(options));
  }

  static CreateWatchRequest withId(long id, CreateWatchRequest create) {
    return new CreateWatchRequest(
        new CreateWatchRequest.WatcherId.Explicit(id),
        create.range(),
        create.start(),
        create.options());
  }
}
