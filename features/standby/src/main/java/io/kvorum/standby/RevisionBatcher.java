package io.kvorum.standby;

import io.kvorum.proto.mvcc.Event;
import io.kvorum.replica.proto.command.StandbyStep;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Turns the source's events into steps of bounded size. Not thread-safe.
///
/// A revision must become visible all at once, but it can be far larger than a log entry, as when a
/// client deletes a million keys. Such a revision is sent in chunks, which each member *stages* in
/// its store, out of sight of readers, and a last step applies them together. Small revisions have
/// the opposite problem, that a step for each would be slow, so they share one.
///
/// For example, with chunks of 256 KiB, if the revisions 11, 12, and 14 are small, and 13 has 600
/// KiB:
///
/// ```
/// step 1   apply revisions 11 and 12
/// step 2   stage the first 256 KiB of revision 13
/// step 3   stage the next 256 KiB
/// step 4   apply the staged chunks and the last 88 KiB, as revision 13
/// step 5   apply revision 14
/// ```
final class RevisionBatcher {
  /// The heap that the `apply` thread uses for each put, besides its key, until the revision ends.
  private static final int PUT_BYTES = 128;

  /// The additional heap for a put whose lease the standby may have to recreate.
  private static final int LEASE_BYTES = 300;

  private final Capacity capacity;
  private final Consumer<StandbyStep.Builder> steps;
  private final int chunkBytes;
  private final Origin origin;

  /// The events of the revisions that have ended, but have not been proposed yet.
  private final List<Event> completeEvents = new ArrayList<>();

  /// The events of the current revision that have not been staged.
  private final List<Event> partialEvents = new ArrayList<>();

  private long completeBytes;
  private long partialBytes;

  /// The estimated heap that applying the current revision takes, including its staged chunks.
  private long replayBytes;

  /// The revision that is being collected, or that the next event must begin.
  private long nextRevision;

  private long lastLease;

  /// Whether any chunk of the current revision has been staged.
  private boolean isStaged;

  /// Where the events come from. Revisions from a watch are recent, and are stamped with the
  /// standby's time. Those from a snapshot can be of any age, and get no time.
  enum Origin {
    SNAPSHOT,
    WATCH
  }

  RevisionBatcher(
      long nextRevision,
      int chunkBytes,
      Capacity capacity,
      Origin origin,
      Consumer<StandbyStep.Builder> steps) {
    this.nextRevision = nextRevision;
    this.chunkBytes = chunkBytes;
    this.capacity = capacity;
    this.origin = origin;
    this.steps = steps;
  }

  /// Adds the next event, and proposes any steps that are full.
  ///
  /// @throws StallException if the source has skipped or repeated a revision, or if the revision is
  ///   too large to apply
  void add(Event event) {
    long revision = event.getKv().getModRevision();
    if (revision != nextRevision) {
      endRevision();
    }
    if (revision != nextRevision) {
      throw new StallException(
          "the source has sent revision %d instead of %d".formatted(revision, nextRevision));
    }
    checkReplayMemory(event);
    partialEvents.add(event);
    partialBytes += event.getSerializedSize();
    if (partialBytes >= chunkBytes) {
      flush();
      var chunk = StandbyStep.Chunk.newBuilder().addAllEvents(partialEvents).setFirst(!isStaged);
      steps.accept(StandbyStep.newBuilder().setStage(chunk));
      isStaged = true;
      clearPartial();
    }
  }

  /// Adds an event to the estimate of the heap that its revision needs, and throws if that is too
  /// much. A well-behaved source never gets there, because the size of a request limits the puts in
  /// a revision. A faulty one could otherwise send a revision that exhausts the heap of every
  /// member, and does so again after each restart.
  private void checkReplayMemory(Event event) {
    if (event.getType() != Event.EventType.DELETE) {
      replayBytes += PUT_BYTES + (long) event.getKv().getKey().size();
    }
    long lease = event.getKv().getLease();
    if (lease != 0 && lease != lastLease) {
      replayBytes += LEASE_BYTES;
      lastLease = lease;
    }
    capacity.checkRevision(replayBytes);
  }

  /// Declares that the events so far end with a whole revision.
  void endRevision() {
    if (isStaged) {
      propose(
          StandbyStep.Revisions.newBuilder().addAllEvents(partialEvents).setContinuesStaged(true));
      isStaged = false;
    } else if (partialEvents.isEmpty()) {
      return;
    } else {
      completeEvents.addAll(partialEvents);
      completeBytes += partialBytes;
    }
    nextRevision++;
    replayBytes = 0;
    clearPartial();
    if (completeBytes >= chunkBytes) {
      flush();
    }
  }

  /// Proposes all revisions that have ended.
  void flush() {
    if (!completeEvents.isEmpty()) {
      propose(StandbyStep.Revisions.newBuilder().addAllEvents(completeEvents));
      completeEvents.clear();
      completeBytes = 0;
    }
  }

  private void clearPartial() {
    partialEvents.clear();
    partialBytes = 0;
  }

  private void propose(StandbyStep.Revisions.Builder revisions) {
    steps.accept(
        StandbyStep.newBuilder().setRevisions(revisions.setHistorical(origin == Origin.SNAPSHOT)));
  }
}
