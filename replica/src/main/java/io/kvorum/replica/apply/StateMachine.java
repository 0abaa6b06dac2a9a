package io.kvorum.replica.apply;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.replica.auth.AuthCommands;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.SimpleTokens;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Execution;
import io.kvorum.replica.command.ProgramOutdated;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.kv.KvCommands;
import io.kvorum.replica.kv.TxnCommand;
import io.kvorum.replica.lease.LeaseCommands;
import io.kvorum.replica.maintenance.AlarmCommands;
import io.kvorum.replica.membership.MembershipCommands;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.state.ClusterState;
import java.util.Optional;

/// Executes commands deterministically: the same log produces the same state and responses on every
/// member.
///
/// Commands are validated before they are proposed. One can still be rejected here, in which case
/// every member rejects it for the same reason; it cannot fail in any other way. An unknown command
/// was written by a newer version. Skipping it would make the replicas diverge, so the member stops
/// instead.
///
/// Confined to the `apply` thread.
final class StateMachine {
  private final KvCommands keys;
  private final TxnCommand transactions;
  private final LeaseCommands leases;
  private final AlarmCommands alarms;
  private final MembershipCommands members;
  private final AuthCommands auth;

  /// Loads the state from the store.
  ///
  /// @param tokens receives the tokens issued by Authenticate commands
  StateMachine(MvccStore store, SimpleTokens tokens) {
    ClusterState state = ClusterState.stored(store::meta);
    this.leases = new LeaseCommands(store);
    this.keys = new KvCommands(leases.all());
    this.transactions = new TxnCommand(keys);
    this.alarms = new AlarmCommands(state.alarms());
    this.members = new MembershipCommands(state);
    this.auth = new AuthCommands(store.auth(AuthState::of), tokens);
  }

  LeaseCommands leases() {
    return leases;
  }

  /// Returns the current replicated state other than keys and leases.
  ClusterState clusterState() {
    return new ClusterState(alarms.alarms(), members.membership(), members.version());
  }

  ApplyResult execute(LogCommand command, Execution execution) {
    Optional<Rejection> forbidden = alarms.forbids(command);
    if (forbidden.isEmpty()) {
      forbidden = auth.forbids(command, execution.batch());
    }
    if (forbidden.isPresent()) {
      return new ApplyResult.Rejected(forbidden.get());
    }
    return switch (command.getCommandCase()) {
      case PUT -> keys.put(command.getPut(), execution);
      case DELETE_RANGE -> keys.deleteRange(command.getDeleteRange(), execution);
      case TXN -> transactions.execute(command.getTxn(), execution);
      case COMPACTION -> KvCommands.compact(command.getCompaction(), execution);
      case LEASE_GRANT -> leases.grant(command.getLeaseGrant(), execution);
      case LEASE_REVOKE -> leases.revoke(command.getLeaseRevoke(), execution);
      case LEASE_EXPIRY -> leases.expire(command.getLeaseExpiry(), execution);
      case LEASE_CHECKPOINTS -> leases.checkpoint(command.getLeaseCheckpoints(), execution);
      case ALARM -> alarms.execute(command.getAlarm(), execution);
      case MEMBER_ATTRIBUTES -> members.execute(command.getMemberAttributes(), execution);
      case MEMBER_CHANGE -> members.execute(command.getMemberChange(), execution);
      case MEMBER_ADDRESSES -> members.execute(command.getMemberAddresses(), execution);
      case CLUSTER_VERSION -> members.execute(command.getClusterVersion(), execution);
      case AUTH_CHANGE -> auth.execute(command.getAuthChange(), execution);
      case LOGIN -> auth.execute(command.getLogin(), execution);
      case COMMAND_NOT_SET ->
          throw new ProgramOutdated(
              "entry " + execution.entry() + " contains a command that this build does not know");
    };
  }
}
