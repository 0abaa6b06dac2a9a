package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.RangeSet;
import io.kvorum.mvcc.watch.WatcherGroup.State;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// Schedules catch-up for an event loop's unsynced watcher groups. A group first sends its pending
/// events, then reads from the ring buffer, falling back to history for evicted revisions.
///
/// Groups are served in turns ([CatchUpQueue]), one slice at a time, and only while their stream is
/// ready, so a slow client does not affect others. A slice has only the events of its group's keys.
/// The last ones are cached while there are readers, and a group waits for an in-flight read that
/// covers its keys and its next revision. A thousand streams that resume the same watch together
/// therefore read history about once.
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
  private final ReadQueue readQueue = new ReadQueue();
  private final List<Read> inFlightReads = new ArrayList<>();
  private final SequencedMap<WatcherGroup, Long> behindSince = new LinkedHashMap<>();
  private final SliceCache slices;

  /// A read for one group, and the others that wait for its result.
  private record Read(WatcherGroup group, RangeSet keys, long from, List<WatcherGroup> waiters) {}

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
    this.slices = new SliceCache(limits.slice().maxBytes());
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
    readQueue.cancel(group);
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
    startReads();
    if (!queue.isEmpty()) {
      wakeup.run();
    } else if (inFlightReads.isEmpty()) {
      slices.clear();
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
    long blocksEnd = group.position() + blocks.size();
    if (blocks.isEmpty()) {
      Optional<EncodedSlice> slice = slices.findFor(group);
      if (slice.isEmpty()) {
        awaitRead(group);
        return;
      }
      blocksEnd = Math.min(slice.get().next(), end);
      blocks = slice.get().blocksIn(group.position(), blocksEnd);
    }
    if (!blocks.isEmpty() && blocks.getFirst().isPlaceholder()) {
      largeRevisionHandler.advance(group);
      return;
    }
    group.match(blocks, blocksEnd, history.currentRevision());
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
    group.setReadsAllKeys(false);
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

  private void awaitRead(WatcherGroup group) {
    group.state(State.WAITING_TO_READ);
    if (!joinInFlightRead(group)) {
      readQueue.add(group, nanoClock.getAsLong());
    }
  }

  /// Has the group wait for a read that is likely to cover it, and returns whether there is one.
  private boolean joinInFlightRead(WatcherGroup group) {
    for (Read read : inFlightReads) {
      if (read.from() <= group.position()
          && group.position() < likelyEnd(read)
          && read.keys().containsAll(group.keys())) {
        read.waiters().add(group);
        return true;
      }
    }
    return false;
  }

  private long likelyEnd(Read read) {
    return read.from() + limits.slice().maxEvents();
  }

  private void startReads() {
    while (inFlightReads.size() < MAX_CONCURRENT_READS && readQueue.size() > 0) {
      WatcherGroup group = readQueue.remove(nanoClock.getAsLong());
      if (slices.findFor(group).isPresent()) {
        resume(group);
      } else if (!joinInFlightRead(group)) {
        group.state(State.READING);
        Read read = new Read(group, group.keys(), group.position(), new ArrayList<>());
        inFlightReads.add(read);
        read.waiters().addAll(readQueue.removeAll(read.keys(), read.from(), likelyEnd(read)));
        int readers = inFlightReads.size() + read.waiters().size() + readQueue.size();
        history.read(
            read.keys(), read.from(), readers, loop, result -> onReadComplete(read, result));
      }
    }
  }

  private void resume(WatcherGroup group) {
    if (group.state() == State.WAITING_TO_READ) {
      group.state(State.IDLE);
      schedule(group);
    }
  }

  private void onReadComplete(Read read, AsyncHistoryReader.ReadResult readResult) {
    WatcherGroup group = read.group();
    inFlightReads.removeIf(it -> it.group() == group);
    switch (readResult) {
      case AsyncHistoryReader.ReadResult.Read(EncodedSlice slice) -> slices.add(slice);
      case AsyncHistoryReader.ReadResult.Compacted(long compactedRevision) -> {
        if (group.state() == State.READING) {
          onCompacted(group, compactedRevision);
        }
      }
    }
    if (group.state() == State.READING) {
      // A watcher that has joined meanwhile makes the slice useless. That could go on forever, so
      // the next one has all keys.
      group.setReadsAllKeys(!read.keys().containsAll(group.keys()));
      // Advance the group now, before other slices replace this one.
      group.state(State.IDLE);
      step(group);
      group.stream().updateStats();
    }
    read.waiters().forEach(this::resume);
    wakeup.run();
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
