package io.kvorum.raft.simulation;

import io.kvorum.raft.Envelope;
import java.util.Optional;

/// A snapshot in transit from a process to a host. The stream closes when either process exits.
///
/// @param offer delivered to the receiver's core once the files are durable
/// @param receiver the process that was connected when the stream began, if any
record SnapshotStream(
    MemberProcess sender, Optional<MemberProcess> receiver, Envelope offer, Snapshot snapshot) {}
