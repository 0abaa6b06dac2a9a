package io.kvorum.standby;

import io.kvorum.proto.mvcc.Event;
import io.kvorum.replica.proto.command.StandbyStep;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Turns a sequence of events into steps of bounded size. Small revisions share a step, and a large
/// one is staged in chunks before a last step applies it.
final class RevisionBatcher {
  /// What replaying a put keeps on the heap, besides its key, until its revision ends.
  private static final int PUT_BYTES = 128;

  /// What replaying a put can add if the standby has to recreate its lease.
  private static final int LEASE_BYTES = 300;

  private final Capacity capacity;
  private final Consumer<StandbyStep.Builder> steps;
  private final int chunkBytes;
  private final Origin origin;
  private final List<Event> completeEvents = new ArrayList<>();
  private final List<Event> partialEvents = new ArrayList<>();
  private long completeBytes;
  private long partialBytes;
  private long replayBytes;
  private long nextRevision;
  private long lastLease;
  private boolean isStaged;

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

  /// A real source limits a revision's puts by the size of a request. Without a limit here, a
  /// source could stage one that exhausts the heap of every member, again after each restart.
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
