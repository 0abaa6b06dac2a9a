package io.kvorum.replica.apply;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.replica.auth.AuthCommands;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.SimpleTokenProvider;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.kv.KvCommands;
import io.kvorum.replica.kv.TxnCommand;
import io.kvorum.replica.lease.LeaseCommands;
import io.kvorum.replica.maintenance.AlarmCommands;
import io.kvorum.replica.membership.MembershipCommands;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.standby.StandbyCommands;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.RevisionBump;
import java.util.Optional;

/// Executes commands deterministically: the same log produces the same state and responses on every
/// member.
///
/// Commands are validated before they are proposed. A command can still be rejected here, in which
/// case every member rejects it for the same reason; it cannot fail in any other way. An unknown
/// command must have been written by a newer version. Skipping it would cause the replicas to
/// diverge, so the member stops instead.
///
/// Confined to the `apply` thread.
final class StateMachine {
  private final KvCommands kv;
  private final TxnCommand transactions;
  private final LeaseCommands leases;
  private final AlarmCommands alarms;
  private final MembershipCommands members;
  private final AuthCommands auth;
  private final StandbyCommands standby;

  /// Loads the state from the store.
  ///
  /// @param tokens receives the tokens issued by Authenticate commands
  StateMachine(MvccStore store, SimpleTokenProvider tokens) {
    ClusterState state = ClusterState.load(store::meta);
    this.leases = new LeaseCommands(store);
    this.kv = new KvCommands(leases.registry());
    this.transactions = new TxnCommand(kv);
    this.alarms = new AlarmCommands(state.alarms());
    this.members = new MembershipCommands(state);
    this.auth = new AuthCommands(store.auth(AuthState::of), tokens);
    this.standby = new StandbyCommands(state.standby(), leases, auth);
  }

  LeaseCommands leases() {
    return leases;
  }

  /// Returns the current replicated state other than keys and leases.
  ClusterState clusterState() {
    return new ClusterState(
        alarms.alarms(), members.membership(), members.version(), standby.record());
  }

  ApplyResult execute(ApplyContext applyContext) {
    LogCommand command = applyContext.command();
    Optional<Rejection> rejection = alarms.check(command);
    if (rejection.isEmpty()) {
      rejection = auth.authorize(command, applyContext.batch());
    }
    if (rejection.isEmpty()) {
      rejection = standby.check(command);
    }
    if (rejection.isPresent()) {
      return new ApplyResult.Rejected(rejection.get());
    }
    return switch (command.getCommandCase()) {
      case PUT -> kv.put(command.getPut(), applyContext);
      case DELETE_RANGE -> kv.deleteRange(command.getDeleteRange(), applyContext);
      case TXN -> transactions.execute(command.getTxn(), applyContext);
      case COMPACTION -> KvCommands.compact(command.getCompaction(), applyContext);
      case PURGE -> KvCommands.purge(command.getPurge(), applyContext);
      case LEASE_GRANT -> leases.grant(command.getLeaseGrant(), applyContext);
      case LEASE_REVOKE -> leases.revoke(command.getLeaseRevoke(), applyContext);
      case LEASE_EXPIRY -> leases.expire(command.getLeaseExpiry(), applyContext);
      case LEASE_CHECKPOINTS -> leases.checkpoint(command.getLeaseCheckpoints(), applyContext);
      case ALARM -> alarms.execute(command.getAlarm(), applyContext);
      case QUOTA_ALARM -> alarms.execute(command.getQuotaAlarm(), applyContext);
      case MEMBER_ATTRIBUTES -> members.execute(command.getMemberAttributes(), applyContext);
      case MEMBER_CHANGE -> changeMembers(command.getMemberChange(), applyContext);
      case MEMBER_ADDRESSES -> members.execute(command.getMemberAddresses(), applyContext);
      case CLUSTER_VERSION -> members.execute(command.getClusterVersion(), applyContext);
      case AUTH_CHANGE -> auth.execute(command.getAuthChange(), applyContext);
      case AUTHENTICATE -> auth.execute(command.getAuthenticate(), applyContext);
      case STANDBY_STEP -> standby.execute(command.getStandbyStep(), applyContext);
      case PROMOTION -> standby.execute(command.getPromotion(), applyContext);
      case COMMAND_NOT_SET ->
          throw new IncompatibleVersionException(
              "entry "
                  + applyContext.entry()
                  + " contains a command that this build does not know about");
    };
  }

  /// A forced recovery also skips the revisions that the other members may have used. A standby's
  /// are those of its source, from which it copies the lost ones again.
  private ApplyResult changeMembers(MemberChange change, ApplyContext applyContext) {
    long bump = change.getSoleMember().getRevisionBump();
    if (bump > 0 && !standby.isStandby()) {
      ApplyBatch batch = applyContext.batch();
      long minimum = batch.currentRevision() + bump;
      long timeMillis = applyContext.command().getTimeMillis();
      if (clusterState().featureLevel() < FeatureLevel.SKIPPED_REVISIONS) {
        RevisionBump.skipTo(minimum, batch);
      } else {
        batch.skipTo(
            RevisionBump.target(minimum, timeMillis),
            new RevisionMetadata(timeMillis, "", RevisionMetadata.Cause.INTERNAL));
      }
    }
    return members.execute(change, applyContext);
  }
}
