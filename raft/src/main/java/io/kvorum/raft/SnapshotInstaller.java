package io.kvorum.raft;

import io.kvorum.raft.RaftMessage.AppendReply;
import org.jspecify.annotations.Nullable;

/// Replaces a follower's log with a snapshot, in a crash-safe order (spec/raft.md §1.8).
///
/// ```
/// offered ──▶ log replaced, metadata being written ──durable──▶ acknowledged,
///             state machine installing ──applied──▶ entry delivery resumes
/// ```
final class SnapshotInstaller {
  /// A snapshot that has replaced the log and is being persisted by storage command `sequence`.
  private record PendingInstall(SnapshotMetadata metadata, long sequence) {}

  private final MemberState state;
  // Null unless snapshot metadata is being persisted.
  private @Nullable PendingInstall pendingInstall;

  SnapshotInstaller(MemberState state) {
    this.state = state;
  }

  /// Replaces the log with the snapshot, or only advances the commit index if the log already
  /// contains the snapshot's last entry. Returns the reply to send once the change is durable. A
  /// snapshot whose configuration does not include this member is ignored, since it would remove
  /// the member from its own group (raft-S2).
  AppendReply accept(SnapshotMetadata snapshot) {
    long index = snapshot.id().index();
    long committed = state.commits().committed();
    if (index <= committed || !snapshot.configuration().members().contains(state.self())) {
      return new AppendReply.Matched(committed);
    }
    if (state.log().contains(snapshot.id())) {
      state.commits().commitTo(index);
    } else {
      pendingInstall = new PendingInstall(snapshot, state.replaceLog(snapshot));
    }
    return new AppendReply.Matched(index);
  }

  void onPersisted(long sequence) {
    if (pendingInstall != null && sequence >= pendingInstall.sequence()) {
      state.effects().install(pendingInstall.metadata());
      pendingInstall = null;
    }
  }
}
