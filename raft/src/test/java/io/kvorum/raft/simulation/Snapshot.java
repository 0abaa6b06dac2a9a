package io.kvorum.raft.simulation;

import io.kvorum.raft.SnapshotMetadata;

/// The files of a snapshot: the state at the marker. `state` must not be changed.
record Snapshot(SnapshotMetadata marker, KvState state) {
  static Snapshot of(KvState state) {
    return new Snapshot(
        new SnapshotMetadata(state.applied(), state.configuration()), state.copyForSnapshot());
  }

  long index() {
    return marker.id().index();
  }
}
