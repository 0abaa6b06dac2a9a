package io.kvorum.replica.command;

/// Why a command was rejected by a standby, or for lack of one.
public enum StandbyError {
  /// The command would change what the standby has copied.
  READ_ONLY,
  /// Like [#READ_ONLY], but a promotion is in progress, so a retry may succeed.
  PROMOTING,
  /// The cluster is not a standby.
  NOT_A_STANDBY,
  /// The cluster cannot become a standby, because it has data of its own.
  IN_USE,
  /// The standby has no complete copy of its source.
  COPYING,
  /// The step does not follow from the standby's current state.
  OUT_OF_ORDER
}
