package io.kvorum.replica.command;

import static io.kvorum.replica.command.CommandTraits.Effect.BOUNDED;
import static io.kvorum.replica.command.CommandTraits.Effect.ENDED_LEASES;
import static io.kvorum.replica.command.CommandTraits.Effect.RANGES;
import static io.kvorum.replica.command.CommandTraits.Patience.FAILS;
import static io.kvorum.replica.command.CommandTraits.Patience.WAITS;
import static io.kvorum.replica.command.CommandTraits.Priority.ORDINARY;
import static io.kvorum.replica.command.CommandTraits.Priority.RESERVED;
import static io.kvorum.replica.command.CommandTraits.RefusedUnder.ANY_ALARM;
import static io.kvorum.replica.command.CommandTraits.RefusedUnder.CORRUPT;
import static io.kvorum.replica.command.CommandTraits.RefusedUnder.NO_ALARM;

import io.kvorum.replica.proto.command.LogCommand.CommandCase;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Describes each command of the log: everything that members have to know about it, except how to
/// execute it.
///
/// A new command needs a field in `command.proto`, a row in [#describe], a line in `StateMachine`,
/// what it needs permission for in `RequiredAccess`, and the next [FeatureLevel]: members that do
/// not know the command stop when they apply it (decision 13). Without one of these lines the code
/// does not compile.
///
/// @param etcdName the name of the command in etcd's metrics; empty if etcd has no such command
/// @param priority whether the command may use the reserve of an overloaded member
/// @param patience what happens to the command while no leader can accept it
/// @param refusedUnder the alarms under which the state machine refuses the command
/// @param effect how many keys the command can change
/// @param level the feature level from which on all members know the command. It is not proposed
///   before the cluster has reached this level
public record CommandTraits(
    Optional<String> etcdName,
    Priority priority,
    Patience patience,
    RefusedUnder refusedUnder,
    Effect effect,
    int level) {
  private static final Map<CommandCase, CommandTraits> TABLE = new EnumMap<>(CommandCase.class);

  static {
    for (CommandCase command : CommandCase.values()) {
      TABLE.put(command, describe(command));
    }
  }

  /// Whether a command can use reserved capacity on an overloaded member.
  public enum Priority {
    /// Cannot use reserved capacity.
    ORDINARY,
    /// Can use reserved capacity, because it frees resources or keeps the cluster running.
    RESERVED
  }

  /// What happens to a command when no leader can accept it, for example during an election.
  public enum Patience {
    /// The command is held and retried.
    WAITS,
    /// The command fails immediately. Lease decisions are based on the leader's clock, so a later
    /// retry could undo a renewal that happened in the meantime.
    FAILS
  }

  /// The alarms that cause a command to be rejected (spec/api.md §3.6).
  public enum RefusedUnder {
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
    /// At most one.
    BOUNDED,
    /// Any number of keys in the ranges that it names.
    RANGES,
    /// All keys attached to the leases that it revokes.
    ENDED_LEASES
  }

  /// Returns the traits of a command type.
  public static CommandTraits of(CommandCase command) {
    return Objects.requireNonNull(TABLE.get(command));
  }

  private static CommandTraits describe(CommandCase command) {
    return switch (command) {
      case PUT -> etcd("Put", ORDINARY, WAITS, ANY_ALARM, BOUNDED);
      case DELETE_RANGE -> etcd("DeleteRange", ORDINARY, WAITS, CORRUPT, RANGES);
      case TXN -> etcd("Txn", ORDINARY, WAITS, ANY_ALARM, RANGES);
      case COMPACTION -> etcd("Compaction", RESERVED, WAITS, CORRUPT, BOUNDED);
      case LEASE_GRANT -> etcd("LeaseGrant", ORDINARY, WAITS, ANY_ALARM, BOUNDED);
      case LEASE_REVOKE -> etcd("LeaseRevoke", RESERVED, WAITS, CORRUPT, ENDED_LEASES);
      case LEASE_EXPIRY -> own(RESERVED, FAILS, CORRUPT, ENDED_LEASES);
      case LEASE_CHECKPOINTS -> etcd("LeaseCheckpoint", RESERVED, FAILS, NO_ALARM, BOUNDED);
      case ALARM -> etcd("Alarm", RESERVED, WAITS, NO_ALARM, BOUNDED);
      case MEMBER_ATTRIBUTES -> etcd("ClusterMemberAttrSet", RESERVED, WAITS, NO_ALARM, BOUNDED);
      case CLUSTER_VERSION -> etcd("ClusterVersionSet", RESERVED, WAITS, NO_ALARM, BOUNDED);
      case MEMBER_CHANGE, MEMBER_ADDRESSES -> own(RESERVED, WAITS, NO_ALARM, BOUNDED);
      case AUTH_CHANGE -> own(RESERVED, WAITS, NO_ALARM, BOUNDED);
      case LOGIN -> etcd("Authenticate", RESERVED, WAITS, NO_ALARM, BOUNDED);
      // Written by a newer build. The state machine stops the member.
      case COMMAND_NOT_SET -> own(ORDINARY, FAILS, NO_ALARM, BOUNDED);
    };
  }

  private static CommandTraits etcd(
      String name, Priority priority, Patience patience, RefusedUnder refusedUnder, Effect effect) {
    return new CommandTraits(
        Optional.of(name), priority, patience, refusedUnder, effect, FeatureLevel.FIRST);
  }

  private static CommandTraits own(
      Priority priority, Patience patience, RefusedUnder refusedUnder, Effect effect) {
    return new CommandTraits(
        Optional.empty(), priority, patience, refusedUnder, effect, FeatureLevel.FIRST);
  }
}
