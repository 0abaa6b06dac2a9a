package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.watch.WatcherGroup.State;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// Schedules catch-up for an event loop's unsynced watcher groups. A group first sends its pending
/// events, then reads from the ring buffer, falling back to history for evicted revisions.
///
/// Groups are served in turns ([CatchUpQueue]), one slice at a time, and only while their stream is
/// ready, so a slow client does not affect others. The last slice read is cached while there are
/// readers, and a group waits for an in-flight read that covers its next revision. A thousand
/// streams that resume together therefore read history about once.
final class CatchUpScheduler {
  private static final int MAX_CONCURRENT_READS = 2;

  private final WatchFeed feed;
  private final AsyncHistoryReader history;
  private final WatchLimits limits;
  private final Executor loop;
  private final Runnable wakeup;
  private final PendingEventLimiter pendingLimiter;
  private final LargeRevisionHandler largeRevisionHandler;
  private final LongSupplier syncedRevision;
  private final LongSupplier nanoClock;
  private final CatchUpQueue queue = new CatchUpQueue();
  private final List<WatcherGroup> waitingGroups = new ArrayList<>();
  private final Set<Long> inFlightReads = new HashSet<>();
  private final SequencedMap<WatcherGroup, Long> behindSince = new LinkedHashMap<>();
  private List<RevisionBlock> cachedSlice = List.of();

  /// @param wakeup schedules another run on the event loop
  CatchUpScheduler(
      WatchFeed feed,
      AsyncHistoryReader history,
      WatchLimits limits,
      Executor loop,
      Runnable wakeup,
      LongSupplier syncedRevision,
      LongSupplier nanoClock) {
    this.syncedRevision = syncedRevision;
    this.nanoClock = nanoClock;
    this.feed = feed;
    this.history = history;
    this.limits = limits;
    this.loop = loop;
    this.wakeup = wakeup;
    this.pendingLimiter = new PendingEventLimiter(limits.maxPendingBytes());
    this.largeRevisionHandler =
        new LargeRevisionHandler(history, limits.largeRevision(), loop, this);
  }

  /// Schedules another run on the event loop.
  void requestRun() {
    wakeup.run();
  }

  /// Queues `group` for an upcoming run.
  void schedule(WatcherGroup group) {
    if (group.state() == State.IDLE) {
      group.state(State.QUEUED);
      behindSince.putIfAbsent(group, syncedRevision.getAsLong());
      queue.add(group, nanoClock.getAsLong());
      wakeup.run();
    }
  }

  /// Stops tracking a group that has been removed.
  void remove(WatcherGroup group) {
    group.dropPending();
    pendingLimiter.release(group);
    group.state(State.REMOVED);
    behindSince.remove(group);
  }

  /// Runs up to `maxSteps` catch-up steps, or until it is the turn of a tenant that has had its
  /// share.
  void run(int maxSteps, TenantShares shares) {
    shares.reset();
    for (int steps = 0;
        steps < maxSteps && !queue.isEmpty() && !shares.isExhausted(queue.nextTenant());
        steps++) {
      WatcherGroup group = queue.remove(nanoClock.getAsLong());
      if (group.state() == State.QUEUED) {
        group.state(State.IDLE);
        step(group);
        group.stream().updateStats();
      }
    }
    largeRevisionHandler.startSizingPass();
    if (!queue.isEmpty()) {
      wakeup.run();
    } else if (waitingGroups.isEmpty() && inFlightReads.isEmpty()) {
      cachedSlice = List.of();
    }
  }

  private void step(WatcherGroup group) {
    if (!sendPending(group)) {
      return;
    }
    long end = group.stream().groups().targetRevision(group);
    if (group.isEmpty() && group.position() < end) {
      group.skipTo(end);
    }
    if (group.position() >= end) {
      onCaughtUp(group);
    } else if (group.stream().isReady()) {
      advance(group, end);
    }
  }

  private void advance(WatcherGroup group, long end) {
    if (largeRevisionHandler.isKnownLarge(group.position())) {
      largeRevisionHandler.advance(group);
      return;
    }
    List<RevisionBlock> blocks = feed.ring().read(group.position(), end, limits.slice());
    if (blocks.isEmpty()) {
      blocks = readCachedSlice(group.position(), end);
    }
    if (blocks.isEmpty()) {
      readOrWait(group);
      return;
    }
    if (blocks.getFirst().isPlaceholder()) {
      largeRevisionHandler.advance(group);
      return;
    }
    group.match(blocks, history.currentRevision());
    if (!sendPending(group)) {
      return;
    }
    if (group.position() < end) {
      schedule(group);
    } else {
      onCaughtUp(group); // by its next turn, it could be behind again
    }
  }

  private void onCaughtUp(WatcherGroup group) {
    behindSince.remove(group);
    group.stream().groups().onCaughtUp(group);
  }

  /// Sends pending events. Returns whether all were sent.
  private boolean sendPending(WatcherGroup group) {
    if (group.sendPending()) {
      pendingLimiter.release(group);
      return true;
    }
    pendingLimiter.track(group);
    return false;
  }

  private List<RevisionBlock> readCachedSlice(long position, long end) {
    if (cachedSlice.isEmpty()) {
      return List.of();
    }
    long first = cachedSlice.getFirst().revision();
    long to = Math.min(first + cachedSlice.size(), end);
    return first <= position && position < to
        ? cachedSlice.subList((int) (position - first), (int) (to - first))
        : List.of();
  }

  private void readOrWait(WatcherGroup group) {
    if (inFlightReads.size() == MAX_CONCURRENT_READS || hasInFlightRead(group.position())) {
      group.state(State.WAITING_TO_READ);
      waitingGroups.add(group);
    } else {
      group.state(State.READING);
      long from = group.position();
      inFlightReads.add(from);
      int readers = inFlightReads.size() + waitingGroups.size();
      history.read(from, readers, loop, readResult -> onReadComplete(group, from, readResult));
    }
  }

  /// Returns whether an in-flight read is likely to cover the revision.
  private boolean hasInFlightRead(long revision) {
    for (long from : inFlightReads) {
      if (from <= revision && revision < from + limits.slice().maxEvents()) {
        return true;
      }
    }
    return false;
  }

  private void onReadComplete(
      WatcherGroup group, long from, AsyncHistoryReader.ReadResult readResult) {
    inFlightReads.remove(from);
    switch (readResult) {
      case AsyncHistoryReader.ReadResult.Read(List<RevisionBlock> blocks) -> cachedSlice = blocks;
      case AsyncHistoryReader.ReadResult.Compacted(long compactedRevision) -> {
        if (group.state() == State.READING) {
          onCompacted(group, compactedRevision);
        }
      }
    }
    if (group.state() == State.READING) {
      // Advance the group now, before another slice replaces this one.
      group.state(State.IDLE);
      step(group);
      group.stream().updateStats();
    }
    List<WatcherGroup> waiters = List.copyOf(waitingGroups);
    waitingGroups.clear();
    for (WatcherGroup waiter : waiters) {
      if (waiter.state() == State.WAITING_TO_READ) {
        waiter.state(State.IDLE);
        schedule(waiter);
      }
    }
  }

  /// Called when the revisions that `group` needs next have been compacted.
  void onCompacted(WatcherGroup group, long compactedRevision) {
    long compactRevision = Math.max(compactedRevision, feed.latest().compactedRevision());
    group.stream().groups().cancelCompacted(group, compactRevision);
  }

  /// Returns an upper bound on the heap used by matched events for streams that are not ready.
  long pendingBytes() {
    return pendingLimiter.bytes();
  }

  /// See [CatchUpQueue#waitNanos].
  long waitNanos(long nowNanos) {
    return queue.waitNanos(nowNanos);
  }

  /// Returns the earliest revision at which one of the groups fell behind, or was created.
  OptionalLong neededRevision() {
    return behindSince.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(behindSince.firstEntry().getValue());
  }
}
