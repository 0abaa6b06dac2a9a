package io.kvorum.replica.apply;

import io.kvorum.mvcc.ChangeSet;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.replica.state.ClusterState;
import java.util.List;
import java.util.function.Supplier;

/// Receives events from the `apply` thread. The methods run on that thread and must not block,
/// except for [#install].
///
/// After each batch, the order of calls is [#onChanges], [#onConfigurationApplied],
/// [#onMembershipChanged], [#onApplied]. Responses are sent to clients after
/// [#onMembershipChanged].
public interface ApplyListener {
  /// Called after a batch is committed to the store. `changes` builds the watch events, in revision
  /// order, and is valid only during this call.
  void onChanges(Supplier<List<ChangeSet>> changes, long currentRevision, long compactedRevision);

  /// Returns whether [#onChanges] is likely to build the events. Called on any thread.
  default boolean wantsChanges() {
    return true;
  }

  /// Called when the configuration entry at `index` has been applied or rejected, with the
  /// `configuration` now in effect. Precedes the [#onApplied] call for that index (raft-M2).
  void onConfigurationApplied(long index, Configuration configuration);

  /// Called when the cluster's members or their attributes have changed.
  void onMembershipChanged(ClusterState state);

  /// Called when all entries up to `index` have been applied.
  void onApplied(long index);

  /// Replaces the store's contents with a received snapshot. Returns once the state at the
  /// snapshot's index is durable.
  void install(SnapshotMetadata snapshot);

  /// Called at most once, when the thread has failed and stopped applying entries. The member's
  /// state may be inconsistent, so it must halt.
  void onFailure(Throwable cause);
}
