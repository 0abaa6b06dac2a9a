package io.kvorum.server.health;

import static io.kvorum.server.health.Phrases.size;

import io.kvorum.proto.health.MemberHealth;
import io.kvorum.raft.snapshot.SnapshotProgress;
import io.kvorum.replica.proto.peer.HealthReport;

/// Reports an incoming snapshot.
public final class SnapshotStatus {
  private SnapshotStatus() {}

  /// Completes the sentence "The member is ...".
  public static String describe(SnapshotProgress snapshot) {
    String total = size(snapshot.totalBytes());
    String fraction = size(snapshot.receivedBytes()) + " of " + total;
    return switch (snapshot.phase()) {
      case NO_SPACE ->
          "unable to receive a snapshot of " + total + ", because its data disk has no room for it";
      case RECEIVING -> "receiving a snapshot, and has " + fraction;
      case INTERRUPTED -> "waiting for the rest of a snapshot, and has " + fraction;
      case VERIFYING -> "verifying a snapshot of " + total;
    };
  }

  /// Adds the snapshot to the description of the member's state. A disk without room for it counts
  /// as nearly full, however much it has for the member's own writes.
  static void addTo(HealthReport.Builder report, SnapshotProgress snapshot) {
    MemberHealth.Builder health = report.getHealthBuilder();
    String prefix =
        health.getState().equals("serving") ? "" : health.getStateDescription() + "; it is ";
    health.setStateDescription(prefix + describe(snapshot));
    if (snapshot.phase() == SnapshotProgress.Phase.NO_SPACE) {
      HealthReport.Disk.Space.Builder space = report.getDiskBuilder().getDataSpaceBuilder();
      space
          .setNearlyFull(true)
          .setRecoveryBytes(Math.max(space.getRecoveryBytes(), snapshot.missingBytes()));
    }
  }
}
