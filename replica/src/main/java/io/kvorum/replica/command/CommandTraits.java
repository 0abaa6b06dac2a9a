package io.kvorum.replica.command;

import static io.kvorum.replica.command.CommandTraits.BlockedBy.ANY_ALARM;
import static io.kvorum.replica.command.CommandTraits.BlockedBy.CORRUPT;
import static io.kvorum.replica.command.CommandTraits.BlockedBy.NO_ALARM;
import static io.kvorum.replica.command.CommandTraits.Effect.BOUNDED;
import static io.kvorum.replica.command.CommandTraits.Effect.RANGES;
import static io.kvorum.replica.command.CommandTraits.Effect.REVOKES_LEASES;
import static io.kvorum.replica.command.CommandTraits.Priority.NORMAL;
import static io.kvorum.replica.command.CommandTraits.Priority.RESERVED;
import static io.kvorum.replica.command.CommandTraits.RetryPolicy.FAIL_FAST;
import static io.kvorum.replica.command.CommandTraits.RetryPolicy.RETRY;

import io.kvorum.replica.proto.command.LogCommand.CommandCase;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// The static properties of a log command: everything except how to execute it.
///
/// Adding a command requires a field in `command.proto`, a case in each of [#createTraits],
/// `StateMachine` and `RequiredAccess`, and a new [FeatureLevel], because members stop when they
/// apply an unknown command (decision 17). The switches are exhaustive, so a missing case is a
/// compile error.
///
/// @param etcdName the command's name in etcd's metrics; empty if etcd has no such command
/// @param priority whether the command can use reserved capacity on an overloaded member
/// @param retryPolicy what happens to the command when no leader can accept it
/// @param blockedBy the alarms that cause the state machine to reject the command
/// @param effect how many keys the command can change
/// @param featureLevel the feature level that introduced the command. It is not proposed until the
///   cluster reaches this level
public record CommandTraits(
    Optional<String> etcdName,
    Priority priority,
    RetryPolicy retryPolicy,
    BlockedBy blockedBy,
    Effect effect,
    int featureLevel) {
  private static final Map<CommandCase, CommandTraits> TRAITS_BY_COMMAND =
      new EnumMap<>(CommandCase.class);

  static {
    for (CommandCase command : CommandCase.values()) {
      TRAITS_BY_COMMAND.put(command, createTraits(command));
    }
  }

  /// Whether a command can use reserved capacity on an overloaded member.
  public enum Priority {
    /// Cannot use reserved capacity.
    NORMAL,
    /// Can use reserved capacity, because it frees resources or keeps the cluster running.
    RESERVED
  }

  /// What happens to a command when no leader can accept it, for example during an election.
  public enum RetryPolicy {
    /// The command is held and retried.
    RETRY,
    /// The command fails immediately. Lease decisions are based on the leader's clock, so a later
    /// retry could undo a renewal that happened in the meantime.
    FAIL_FAST
  }

  /// The alarms that cause a command to be rejected (spec/api.md §3.6).
  public enum BlockedBy {
    /// Not affected by alarms.
    NO_ALARM,
    /// Rejected under CORRUPT, because it modifies data that may already have diverged.
    CORRUPT,
    /// Rejected under CORRUPT and, because it consumes space, under NOSPACE. A transaction is
    /// rejected under NOSPACE only if it can put a key.
    ANY_ALARM
  }

  /// How many keys a command can change.
  public enum Effect {
    /// At most one, or only those that the command or a staged one lists.
    BOUNDED,
    /// Any number of keys in the specified ranges.
    RANGES,
    /// All keys attached to the leases that it revokes.
    REVOKES_LEASES
  }

  /// Returns the traits of a command type.
  public static CommandTraits of(CommandCase command) {
    return Objects.requireNonNull(TRAITS_BY_COMMAND.get(command));
  }

  private static CommandTraits createTraits(CommandCase command) {
    return switch (command) {
      case PUT -> etcdCommand("Put", NORMAL, RETRY, ANY_ALARM, BOUNDED);
      case DELETE_RANGE -> etcdCommand("DeleteRange", NORMAL, RETRY, CORRUPT, RANGES);
      case TXN -> etcdCommand("Txn", NORMAL, RETRY, ANY_ALARM, RANGES);
      case COMPACTION -> etcdCommand("Compaction", RESERVED, RETRY, CORRUPT, BOUNDED);
      case LEASE_GRANT -> etcdCommand("LeaseGrant", NORMAL, RETRY, ANY_ALARM, BOUNDED);
      case LEASE_REVOKE -> etcdCommand("LeaseRevoke", RESERVED, RETRY, CORRUPT, REVOKES_LEASES);
      case LEASE_EXPIRY -> internalCommand(RESERVED, FAIL_FAST, CORRUPT, REVOKES_LEASES);
      case LEASE_CHECKPOINTS ->
          etcdCommand("LeaseCheckpoint", RESERVED, FAIL_FAST, NO_ALARM, BOUNDED);
      case ALARM, QUOTA_ALARM -> etcdCommand("Alarm", RESERVED, RETRY, NO_ALARM, BOUNDED);
      case MEMBER_ATTRIBUTES ->
          etcdCommand("ClusterMemberAttrSet", RESERVED, RETRY, NO_ALARM, BOUNDED);
      case CLUSTER_VERSION -> etcdCommand("ClusterVersionSet", RESERVED, RETRY, NO_ALARM, BOUNDED);
      case MEMBER_CHANGE, MEMBER_ADDRESSES -> internalCommand(RESERVED, RETRY, NO_ALARM, BOUNDED);
      case AUTH_CHANGE, PURGE -> internalCommand(RESERVED, RETRY, NO_ALARM, BOUNDED);
      case AUTHENTICATE -> etcdCommand("Authenticate", RESERVED, RETRY, NO_ALARM, BOUNDED);
      case STANDBY_STEP -> internalCommand(RESERVED, FAIL_FAST, CORRUPT, BOUNDED);
      case PROMOTION -> internalCommand(RESERVED, RETRY, ANY_ALARM, BOUNDED);
      // Written by a newer build. The state machine stops the member.
      case COMMAND_NOT_SET -> internalCommand(NORMAL, FAIL_FAST, NO_ALARM, BOUNDED);
    };
  }

  private static CommandTraits etcdCommand(
      String name, Priority priority, RetryPolicy retryPolicy, BlockedBy blockedBy, Effect effect) {
    return new CommandTraits(
        Optional.of(name), priority, retryPolicy, blockedBy, effect, FeatureLevel.INITIAL);
  }

  private static CommandTraits internalCommand(
      Priority priority, RetryPolicy retryPolicy, BlockedBy blockedBy, Effect effect) {
    return new CommandTraits(
        Optional.empty(), priority, retryPolicy, blockedBy, effect, FeatureLevel.INITIAL);
  }
}
