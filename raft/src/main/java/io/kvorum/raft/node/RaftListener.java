package io.kvorum.raft.node;

import io.kvorum.raft.Entry;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.SnapshotMetadata;
import java.util.List;

/// Receives events from a [RaftNode]. All methods are called on the `peer` thread except
/// [#onFailure] and the first [#onAppended], which may be called from any thread. They must not
/// block, since that would delay the next batch.
public interface RaftListener {
  /// Announces the entries that are about to be written to the log, and at the start, those that it
  /// has but that are not applied. They may never be committed.
  default void onAppended(List<Entry> entries) {}

  /// Delivers entries to apply, in index order, including each leader's initial no-op entry. Every
  /// entry is delivered once per incarnation. Unless `RaftOptions.appliesAhead` is set,
  /// [#onDurable] has covered it. `RaftOptions.Limits` bounds the payload that has been delivered
  /// but not yet applied.
  void onCommitted(List<Entry> entries);

  /// Reports the last index that is both committed and durable locally, whenever that advances.
  default void onDurable(long index) {}

  /// Instructs the state machine to install the snapshot identified by `metadata`, after applying
  /// the entries already delivered. The snapshot files are durable locally. No further entries are
  /// delivered until the snapshot's index is reported as applied. A later call made before then
  /// supersedes this one.
  void onInstallSnapshot(SnapshotMetadata metadata);

  /// Called when a follower needs entries that were compacted. Respond with
  /// [RaftNode#snapshotReady] once a snapshot is available; otherwise the request is repeated
  /// later.
  void onSnapshotRequested(SnapshotRequest request);

  /// Instructs the listener to stream the prepared snapshot to the envelope's recipient, followed
  /// by the envelope itself. The listener must always call [RaftNode#snapshotSent] afterward,
  /// because nothing else is sent to that member until it does.
  void onSnapshotOffered(Envelope offer);

  /// The read can be served once everything up to `index` is applied.
  void onReadIndexReady(long token, long index);

  /// Leadership could not be confirmed. The read can be retried with a new token.
  void onReadIndexAborted(long token);

  /// The core has processed a proposal, which can now only become an entry of `term` (raft-B7). A
  /// rejection can follow.
  default void onProposed(long token, long term) {}

  /// The last applied entry has a higher term than before. A proposal from an earlier term that has
  /// not been applied never will be, and no rejection of it follows (raft-B7).
  default void onTermApplied(long term) {}

  /// The proposal was not appended to any log and never will be.
  void onProposalRejected(long token, ProposalRejection rejection);

  /// Called when the role, term or leader changes.
  void onStatusChanged(RaftStatus status);

  /// Called on the leader when its heartbeats are sent `nanos` late.
  default void onHeartbeatDelayed(long nanos) {}

  /// Called on a fatal error, after which the member must halt. Called once, as the last event.
  void onFailure(Throwable cause);
}
