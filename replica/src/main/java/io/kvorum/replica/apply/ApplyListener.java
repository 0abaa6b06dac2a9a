package io.kvorum.replica.apply;

import io.kvorum.mvcc.ChangeSet;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.replica.state.ClusterState;
import java.util.List;

/// Receives what the thread `apply` reports to the rest of the member. The thread calls these
/// methods itself, so none of them may block, except [#install].
///
/// After each batch it calls [#changed], [#configured], [#membershipChanged] and [#applied], in
/// this order. Clients receive their answers after [#membershipChanged].
public interface ApplyListener {
  /// The store contains another batch. `changes` are its changes in revision order, and `head` is
  /// the newest revision.
  void changed(List<ChangeSet> changes, long head, long compacted);

  /// The configuration entry at `index` was applied or refused, and `configuration` is now in
  /// force. This method is called before [#applied] reports that index (raft-M2).
  void configured(long index, Configuration configuration);

  /// The members of the cluster or their attributes have changed.
  void membershipChanged(ClusterState state);

  /// All entries up to `index` are applied.
  void applied(long index);

  /// Replaces the content of the store with a received snapshot. Returns when the store durably
  /// contains the state at the snapshot's index.
  void install(SnapshotMarker snapshot);

  /// The thread has failed and applies no more entries. The state of the member may be wrong, so
  /// the member must halt. This method is called at most once.
  void failed(Throwable cause);
}
