package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.watch.Cohort.Activity;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;

/// Schedules catch-up for an event loop's unsynced watcher groups. A group first sends its pending
/// events, then reads from the ring buffer, falling back to history for evicted revisions.
///
/// Groups are served round-robin, one slice at a time, and only while their stream is ready, so a
/// slow client does not affect others. The last slice read is cached while there are readers, and a
/// group waits for an in-flight read that covers its next revision. A thousand streams that resume
/// together therefore read history about once.
final class CatchUp {
  private static final int MAX_READS = 2;

  private final WatchFeed feed;
  private final HistoryReads history;
  private final WatchLimits limits;
  private final Executor loop;
  private final Runnable moreToDo;
  private final HeldEvents held;
  private final LargeRevisions large;
  private final ArrayDeque<Cohort> queue = new ArrayDeque<>();
  private final List<Cohort> waiting = new ArrayList<>();
  private final Set<Long> reading = new HashSet<>();
  private List<RevisionBlock> lastRead = List.of();

  /// @param moreToDo schedules another run on the event loop
  CatchUp(
      WatchFeed feed, HistoryReads history, WatchLimits limits, Executor loop, Runnable moreToDo) {
    this.feed = feed;
    this.history = history;
    this.limits = limits;
    this.loop = loop;
    this.moreToDo = moreToDo;
    this.held = new HeldEvents(limits.heldBytes());
    this.large = new LargeRevisions(history, limits.large(), loop, this);
  }

  /// Schedules another run on the event loop.
  void takeTurn() {
    moreToDo.run();
  }

  /// Queues `cohort` for an upcoming run.
  void wake(Cohort cohort) {
    if (cohort.activity() == Activity.IDLE) {
      cohort.activity(Activity.QUEUED);
      queue.add(cohort);
      moreToDo.run();
    }
  }

  /// Tracks a group whose pending events are blocked by backpressure.
  void hold(Cohort cohort) {
    held.hold(cohort);
  }

  /// Stops tracking a group that has been removed.
  void forget(Cohort cohort) {
    cohort.dropPending();
    held.release(cohort);
    cohort.activity(Activity.RETIRED);
  }

  /// Runs up to `maxSteps` catch-up steps.
  void run(int maxSteps) {
    for (int steps = 0; steps < maxSteps && !queue.isEmpty(); steps++) {
      Cohort cohort = queue.remove();
      if (cohort.activity() == Activity.QUEUED) {
        cohort.activity(Activity.IDLE);
        step(cohort);
        cohort.stream().report();
      }
    }
    large.survey();
    if (!queue.isEmpty()) {
      moreToDo.run();
    } else if (waiting.isEmpty() && reading.isEmpty()) {
      lastRead = List.of();
    }
  }

  private void step(Cohort cohort) {
    if (!sendPending(cohort)) {
      return;
    }
    Cohorts cohorts = cohort.stream().cohorts();
    long end = cohorts.end(cohort);
    if (cohort.isEmpty() && cohort.position() < end) {
      cohort.skipTo(end);
    }
    if (cohort.position() >= end) {
      cohorts.arrived(cohort);
    } else if (cohort.stream().isReady()) {
      advance(cohort, end);
    }
  }

  private void advance(Cohort cohort, long end) {
    if (large.isKnown(cohort.position())) {
      large.arrive(cohort);
      return;
    }
    List<RevisionBlock> blocks = feed.ring().read(cohort.position(), end, limits.slice());
    if (blocks.isEmpty()) {
      blocks = lastReadFrom(cohort.position(), end);
    }
    if (blocks.isEmpty()) {
      readOrWait(cohort);
      return;
    }
    if (blocks.getFirst().isTooLarge()) {
      large.arrive(cohort);
      return;
    }
    cohort.feed(blocks, history.head());
    if (sendPending(cohort)) {
      wake(cohort);
    }
  }

  /// Sends pending events. Returns whether all were sent.
  private boolean sendPending(Cohort cohort) {
    if (cohort.sendPending()) {
      held.release(cohort);
      return true;
    }
    held.hold(cohort);
    return false;
  }

  private List<RevisionBlock> lastReadFrom(long position, long end) {
    if (lastRead.isEmpty()) {
      return List.of();
    }
    long first = lastRead.getFirst().revision();
    long to = Math.min(first + lastRead.size(), end);
    return first <= position && position < to
        ? lastRead.subList((int) (position - first), (int) (to - first))
        : List.of();
  }

  private void readOrWait(Cohort cohort) {
    if (reading.size() == MAX_READS || isBeingRead(cohort.position())) {
      cohort.activity(Activity.WAITING_TO_READ);
      waiting.add(cohort);
    } else {
      cohort.activity(Activity.READING);
      long from = cohort.position();
      reading.add(from);
      int readers = reading.size() + waiting.size();
      history.read(from, readers, loop, slice -> finished(cohort, from, slice));
    }
  }

  /// Returns whether an in-flight read is likely to cover the revision.
  private boolean isBeingRead(long revision) {
    for (long from : reading) {
      if (from <= revision && revision < from + limits.slice().events()) {
        return true;
      }
    }
    return false;
  }

  private void finished(Cohort cohort, long from, HistoryReads.Slice slice) {
    reading.remove(from);
    switch (slice) {
      case HistoryReads.Slice.Read(List<RevisionBlock> blocks) -> lastRead = blocks;
      case HistoryReads.Slice.Overtaken(long compacted) -> {
        if (cohort.activity() == Activity.READING) {
          overtaken(cohort, compacted);
        }
      }
    }
    if (cohort.activity() == Activity.READING) {
      // Advance the group now, before another slice replaces this one.
      cohort.activity(Activity.IDLE);
      step(cohort);
      cohort.stream().report();
    }
    List<Cohort> others = List.copyOf(waiting);
    waiting.clear();
    for (Cohort other : others) {
      if (other.activity() == Activity.WAITING_TO_READ) {
        other.activity(Activity.IDLE);
        wake(other);
      }
    }
  }

  /// Called when the revisions that `cohort` needs next have been compacted.
  void overtaken(Cohort cohort, long compacted) {
    long newest = Math.max(compacted, feed.newest().compacted());
    cohort.stream().cohorts().cancelBelow(cohort, newest);
  }

  /// Returns an upper bound on the heap used by matched events for streams that are not ready.
  long heldBytes() {
    return held.bytes();
  }
}
