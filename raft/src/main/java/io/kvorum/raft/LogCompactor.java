package io.kvorum.raft;

import io.kvorum.raft.membership.Configuration;
import java.util.Optional;
import java.util.OptionalLong;

/// Compacts the log in a crash-safe order: first persists snapshot metadata recording where the
/// remaining log starts, then drops the prefix (spec/raft.md §3.2, raft-S10).
final class LogCompactor {
  private final MemberState state;
  private OptionalLong metadataSequence = OptionalLong.empty();
  private long compactIndex;
  private long requestedIndex;

  LogCompactor(MemberState state) {
    this.state = state;
  }

  /// Compacts the log up to `index`, which the state store has persisted, except for the entries
  /// retained for slow followers. If a compaction is in progress, this one follows it.
  void onStateDurable(long index) {
    requestedIndex = index;
    LogView log = state.log();
    long target = Math.min(index, log.lastCompactableIndex());
    Optional<Configuration> configuration = state.configurationAt(target);
    if (metadataSequence.isEmpty() && target > log.base().index() && configuration.isPresent()) {
      compactIndex = target;
      SnapshotMetadata metadata = new SnapshotMetadata(log.idAt(target), configuration.get());
      metadataSequence = OptionalLong.of(state.writes().addSnapshotMetadata(metadata));
      requestedIndex = 0;
    }
  }

  /// Like [#onStateDurable], but first gives up the entries that are retained for slow followers.
  void discard(long index) {
    state.log().stopRetaining(Math.min(index, state.commits().applied()));
    onStateDurable(index);
  }

  void onPersisted(long sequence) {
    if (metadataSequence.isPresent() && sequence >= metadataSequence.getAsLong()) {
      metadataSequence = OptionalLong.empty();
      if (compactIndex > state.log().base().index()) { // otherwise a snapshot has replaced the log
        state.log().compactTo(compactIndex);
        state.effects().compactLogTo(compactIndex);
      }
      onStateDurable(requestedIndex);
    }
  }
}
