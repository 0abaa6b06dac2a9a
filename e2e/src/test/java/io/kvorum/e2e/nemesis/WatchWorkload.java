package io.kvorum.e2e.nemesis;

import io.kvorum.client.core.ClientWatcher;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchCompactedException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.history.CommittedHistory;
import io.kvorum.e2e.history.WatchRecord;
import io.kvorum.proto.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Creates watchers at past revisions and closes some of them. The rest stay open until the end of
/// the run.
final class WatchWorkload implements AutoCloseable {
  private static final int MAX_OPEN_WATCHERS = 6;
  private static final int MAX_PAUSE_MILLIS = 1_500;
  private static final int MAX_REVISIONS_BACK = 400;

  private record WatchRange(String prefix, String end) {}

  /// The watched ranges: all worker keys, a few of them, a single one, and the leased keys.
  private static final List<WatchRange> RANGES =
      List.of(
          new WatchRange("k/", "k0"),
          new WatchRange("k/3", "k/4"),
          new WatchRange("k/5", "k/6"),
          new WatchRange(LeaseHolder.PREFIX, "l0"));

  private final ServerKind kind;
  private final List<RpcClient> clients;
  private final ChangeArchive changeArchive;
  private final Recorder recorder;
  private final SplittableRandom random;
  private final List<TrackedWatcher> all = new ArrayList<>();
  private final List<TrackedWatcher> active = new ArrayList<>();

  WatchWorkload(
      ServerKind kind,
      List<RpcClient> clients,
      ChangeArchive changeArchive,
      Recorder recorder,
      SplittableRandom random) {
    this.kind = kind;
    this.clients = clients;
    this.changeArchive = changeArchive;
    this.recorder = recorder;
    this.random = random;
  }

  /// Creates and closes watchers until `isStopped` returns true.
  void run(BooleanSupplier isStopped) throws InterruptedException {
    while (!isStopped.getAsBoolean()) {
      if (active.size() >= MAX_OPEN_WATCHERS) {
        active.remove(random.nextInt(active.size())).watcher.close();
      }
      TrackedWatcher newWatcher = new TrackedWatcher();
      all.add(newWatcher);
      active.add(newWatcher);
      TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
      requestProgress();
    }
  }

  /// Requests progress from Kvorum only. etcd 3.4 can report progress past events it has not sent
  /// yet: https://github.com/etcd-io/etcd/issues/15220.
  private void requestProgress() {
    switch (kind) {
      case KVORUM -> clients.get(random.nextInt(clients.size())).watch().requestProgress();
      case ETCD -> {}
    }
  }

  /// Waits up to `timeoutNanos` for the open watchers to receive everything up to `revision`.
  void awaitRevision(long revision, long timeoutNanos) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeoutNanos;
    for (TrackedWatcher tracked : active) {
      while (!tracked.hasSeen(revision) && System.nanoTime() < deadlineNanos) {
        TimeUnit.MILLISECONDS.sleep(20);
      }
    }
  }

  /// Returns the unexpected and missed events of all watchers. Call only after the run.
  List<String> violations(CommittedHistory committed, long lastRevision) {
    List<String> violations = new ArrayList<>();
    for (TrackedWatcher tracked : all) {
      boolean isStillActive = active.contains(tracked) && !tracked.isCompacted;
      violations.addAll(
          tracked.record.violations(committed, isStillActive ? lastRevision : 0).stream()
              .map(violation -> tracked.watchRange + ": " + violation)
              .toList());
      violations.addAll(tracked.rejections);
    }
    return violations;
  }

  @Override
  public void close() {
    active.forEach(tracked -> tracked.watcher.close());
  }

  /// A watcher and the events it received.
  private final class TrackedWatcher implements WatchObserver {
    final WatchRange watchRange = RANGES.get(random.nextInt(RANGES.size()));
    final WatchRecord record;
    final ClientWatcher watcher;
    final List<String> rejections = new ArrayList<>();
    volatile boolean isCompacted;
    private volatile long notifiedRevision;

    TrackedWatcher() {
      long start = Math.max(1, changeArchive.seenRevision() - random.nextInt(MAX_REVISIONS_BACK));
      record = new WatchRecord(watchRange.prefix(), watchRange.end(), start);
      watcher =
          clients
              .get(random.nextInt(clients.size()))
              .watch()
              .watch(WatchSpec.prefix(watchRange.prefix()).from(start), this);
    }

    /// Returns whether the watcher has received everything up to `revision`. It receives nothing if
    /// its keys did not change, so this looks up their last change in the archive.
    boolean hasSeen(long revision) {
      return isCompacted
          || notifiedRevision
              >= changeArchive.lastRevision(watchRange.prefix(), watchRange.end(), revision);
    }

    @Override
    public void onEvents(List<Event> events) {
      record.events(events.stream().map(ChangeArchive::toRecordedEvent).toList());
      notifiedRevision = events.getLast().getKv().getModRevision();
      recorder.count("watch", "events");
    }

    @Override
    public void onProgress(long revision) {
      record.progress(revision);
      recorder.count("watch", "progress");
    }

    @Override
    public void onError(RpcException reason) {
      isCompacted = true;
      recorder.count("watch", "compacted");
      if (!(reason instanceof WatchCompactedException)) {
        rejections.add(watchRange + " was refused: " + reason);
      }
    }
  }
}
