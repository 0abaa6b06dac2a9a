package io.kvorum.raft.simulation;

import io.kvorum.raft.Envelope;
import io.kvorum.raft.Input;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// The in-flight snapshot streams, which are randomly slowed, interrupted or corrupted. The
/// receiver verifies and syncs the files before notifying its core (raft-S3, raft-S4).
final class SnapshotStreams {
  private record Checkpoint(MemberProcess owner, Snapshot snapshot) {}

  private static final int MAX_CHECKPOINTS = 64;

  private final World world;
  private final RandomGenerator random;
  private final List<Checkpoint> checkpoints = new ArrayList<>();
  private final List<SnapshotStream> open = new ArrayList<>();

  SnapshotStreams(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  /// Keeps a checkpoint until its stream begins.
  void retainCheckpoint(MemberProcess owner, Snapshot snapshot) {
    checkpoints.add(new Checkpoint(owner, snapshot));
    if (checkpoints.size() > MAX_CHECKPOINTS) {
      checkpoints.removeFirst();
    }
  }

  void open(MemberProcess sender, Envelope offer, SnapshotMetadata marker) {
    Snapshot snapshot =
        checkpoints.stream()
            .filter(kept -> kept.owner().equals(sender) && kept.snapshot().marker().equals(marker))
            .map(Checkpoint::snapshot)
            .findFirst()
            .orElseThrow(() ->
                new SimulationFailureException("raft-S2", sender + " offers an unknown " + marker));
    Optional<MemberProcess> receiver = world.host(offer.to()).process();
    SnapshotStream stream = new SnapshotStream(sender, receiver, offer, snapshot);
    open.add(stream);
    world.coverage().hit(CoveragePoint.SNAPSHOT_SENT);
    long mean = world.profile().has(Fault.SLOW_STREAM) && !world.isLivenessPhase() ? 40 : 2;
    world.schedule(
        World.exponential(random, mean * Profile.TICK_MICROS), new Event.StreamEnd(stream));
  }

  boolean isOpen(MemberProcess sender, MemberId receiver) {
    return open.stream()
        .anyMatch(stream -> stream.sender().equals(sender) && stream.offer().to().equals(receiver));
  }

  /// The lowest index that the sender's log must keep for its outgoing snapshots.
  long pinnedIndex(MemberProcess sender) {
    long pinned = Long.MAX_VALUE;
    for (SnapshotStream stream : open) {
      if (stream.sender().equals(sender)) {
        pinned = Math.min(pinned, stream.snapshot().index());
      }
    }
    return pinned;
  }

  void complete(SnapshotStream stream) {
    open.remove(stream);
    boolean isIntact = isIntact(stream);
    if (isIntact && stream.snapshot().state().isAltered() && world.isSelfHealing()) {
      // The receiver recomputes the hash, and its rejection tells the sender of the damage.
      world.coverage().hit(CoveragePoint.DAMAGE_FOUND_BY_RECEIVER);
      if (world.isRunning(stream.sender())) {
        world.repairs().onDamageFound(stream.sender());
      }
      return;
    }
    boolean isDelivered = isIntact && deliver(stream);
    if (world.isRunning(stream.sender())) {
      boolean isReportLost = world.shouldInject(Fault.STREAM_ABORT, random, 5);
      stream
          .sender()
          .step(
              new Input.SnapshotSent(
                  stream.offer().to(),
                  stream.snapshot().index(),
                  isDelivered && !isReportLost ? Delivery.DELIVERED : Delivery.FAILED));
    }
  }

  private boolean isIntact(SnapshotStream stream) {
    if (stream.receiver().isEmpty()
        || !world.isRunning(stream.receiver().get())
        || world.network().isCut(stream.offer().from(), stream.offer().to())) {
      return false;
    }
    if (world.shouldInject(Fault.STREAM_ABORT, random, 4)) {
      world.coverage().hit(CoveragePoint.SNAPSHOT_ABORTED);
      return false;
    }
    if (world.shouldInject(Fault.STREAM_CORRUPTION, random, 3)) {
      world.coverage().hit(CoveragePoint.SNAPSHOT_CORRUPT);
      return false;
    }
    return true;
  }

  private boolean deliver(SnapshotStream stream) {
    MemberProcess receiver = stream.receiver().orElseThrow();
    Host host = receiver.host;
    host.snapshots.put(stream.snapshot().index(), stream.snapshot());
    long index = stream.snapshot().index();
    if (index <= receiver.core.commitIndex()) {
      world.coverage().hit(CoveragePoint.STALE_SNAPSHOT_IGNORED);
    } else if (receiver.issued.covers(index)
        && receiver.issued.termAt(index) == stream.snapshot().marker().id().term()) {
      world.coverage().hit(CoveragePoint.SNAPSHOT_FAST_FORWARDED);
    }
    try {
      receiver.step(new Input.Received(stream.offer()));
    } catch (MemberProcess.ProcessDiedException died) {
      world.processes().onDied(died.process);
      return false;
    }
    return true;
  }
}
