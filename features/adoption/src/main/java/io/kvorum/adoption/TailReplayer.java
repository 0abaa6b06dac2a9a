package io.kvorum.adoption;

import com.google.protobuf.ByteString;
import io.kvorum.adoption.WalSummary.WalEntry;
import io.kvorum.adoption.proto.EtcdRequest;
import io.kvorum.adoption.proto.EtcdRequestEnvelope;
import io.kvorum.adoption.proto.EtcdV2Request;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.replica.apply.LogReplayer;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.kv.RequestValidator;
import io.kvorum.replica.kv.TxnPath;
import io.kvorum.replica.proto.command.AuthChange;
import io.kvorum.replica.proto.command.AuthenticatedUser;
import io.kvorum.replica.proto.command.LogCommand;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/// Applies the tail of etcd's WAL, the entries that its database lacks, by translating them into
/// Kvorum's commands.
///
/// The log records requests, not their results. An entry that etcd rejected must be rejected here
/// too, or all later revisions would be off by one. For some entries, the result differs between
/// etcd's patch releases (spec/api-3.4-differences.md), and etcd's files do not say which release
/// wrote them. For example, only later releases check the permissions for a nested transaction, so
/// one that Kvorum denies may or may not have taken effect.
///
/// The replayer does not guess. It fails on any entry whose outcome differs between releases, or
/// between etcd and Kvorum. The operator can then start etcd and stop it cleanly, which leaves no
/// tail to replay.
final class TailReplayer implements EtcdWal.EntryConsumer {
  /// The paths in the v2 store at which etcd 3.5 publishes the cluster's version and the members'
  /// attributes. Writes to them are skipped, and any other v2 request fails the adoption.
  private static final Pattern V2_METADATA =
      Pattern.compile("/0/(version|members/\\p{XDigit}+/attributes)");

  private final MvccStore store;
  private final LogReplayer replayer;
  private final long minLeaseTtlSeconds;

  TailReplayer(MvccStore store, long minLeaseTtlSeconds) {
    this.store = store;
    this.replayer = new LogReplayer(store);
    this.minLeaseTtlSeconds = minLeaseTtlSeconds;
  }

  /// Applies one entry. Membership changes are skipped, because [AdoptionPolicy] takes the
  /// membership from a database that has applied all of them.
  @Override
  public void accept(WalEntry entry) throws IOException {
    if (entry.isMembershipChange() || entry.payload().isEmpty()) {
      return;
    }
    try {
      LogCommand command = translate(entry.payload());
      if (command.getCommandCase() != LogCommand.CommandCase.COMMAND_NOT_SET) {
        checkRequest(command);
        if (replayer.apply(entry.id(), command) instanceof ApplyResult.Rejected(var rejection)) {
          checkRejection(command, rejection);
        }
      }
    } catch (IOException e) {
      throw new IOException("cannot apply entry " + entry.id().index() + ": " + e.getMessage(), e);
    }
  }

  /// Translates a request of etcd. The result has no command if the request changes nothing that is
  /// adopted.
  private LogCommand translate(ByteString payload) throws IOException {
    EtcdRequestEnvelope envelope = EtcdRequestEnvelope.parseFrom(payload);
    if (!envelope.hasHeader()) {
      if (!V2_METADATA
          .matcher(EtcdV2Request.parseFrom(payload).getPath().toStringUtf8())
          .matches()) {
        throw new IOException("it is a request of the v2 API");
      }
      return LogCommand.getDefaultInstance();
    }
    // Parsing an EtcdRequest would silently keep only the last of several operations.
    List<Integer> fields = List.copyOf(envelope.getUnknownFields().asMap().keySet());
    if (fields.size() != 1) {
      throw new IOException("it has the fields " + fields);
    }
    LogCommand.Builder command = LogCommand.newBuilder();
    EtcdRequestEnvelope.Header header = envelope.getHeader();
    if (!header.getUser().isEmpty()) {
      command.setUser(
          AuthenticatedUser.newBuilder()
              .setName(header.getUser().toStringUtf8())
              .setAuthRevision(header.getAuthRevision()));
    }
    setCommand(command, EtcdRequest.parseFrom(payload), fields.getFirst());
    return command.build();
  }

  /// Sets the command that corresponds to `request`.
  ///
  /// etcd authorizes compactions, lease grants, and alarms before it proposes them, and not when it
  /// applies them. They are therefore marked as issued by the member itself, which exempts them
  /// from Kvorum's permission checks.
  ///
  /// @param field the request's field number, for the error message
  private void setCommand(LogCommand.Builder command, EtcdRequest request, int field)
      throws IOException {
    switch (request.getOperationCase()) {
      case PUT -> command.setPut(request.getPut());
      case DELETE_RANGE -> command.setDeleteRange(request.getDeleteRange());
      case TXN -> command.setTxn(request.getTxn());
      case COMPACTION -> command.setMember(true).setCompaction(request.getCompaction());
      case LEASE_GRANT ->
          command.setMember(true).setLeaseGrant(withMinTtl(request.getLeaseGrant()));
      case LEASE_REVOKE -> command.setLeaseRevoke(request.getLeaseRevoke());
      case ALARM -> command.setMember(true).setAlarm(request.getAlarm());
      case AUTH_ENABLE -> command.getAuthChangeBuilder().setEnable(request.getAuthEnable());
      case AUTH_DISABLE -> command.getAuthChangeBuilder().setDisable(request.getAuthDisable());
      case USER_ADD -> command.getAuthChangeBuilder().setUserAdd(request.getUserAdd());
      case USER_DELETE -> command.getAuthChangeBuilder().setUserDelete(request.getUserDelete());
      case USER_CHANGE_PASSWORD ->
          command.getAuthChangeBuilder().setUserChangePassword(request.getUserChangePassword());
      case USER_GRANT_ROLE ->
          command.getAuthChangeBuilder().setUserGrantRole(request.getUserGrantRole());
      case USER_REVOKE_ROLE ->
          command.getAuthChangeBuilder().setUserRevokeRole(request.getUserRevokeRole());
      case ROLE_ADD -> command.getAuthChangeBuilder().setRoleAdd(request.getRoleAdd());
      case ROLE_DELETE -> command.getAuthChangeBuilder().setRoleDelete(request.getRoleDelete());
      case ROLE_GRANT_PERMISSION ->
          command.getAuthChangeBuilder().setRoleGrantPermission(request.getRoleGrantPermission());
      case ROLE_REVOKE_PERMISSION ->
          command.getAuthChangeBuilder().setRoleRevokePermission(request.getRoleRevokePermission());
      case RANGE, AUTH_STATUS, USER_GET, USER_LIST, ROLE_LIST, ROLE_GET -> {} // reads
      case LEASE_CHECKPOINT, AUTHENTICATE -> {} // remaining TTLs and tokens are not adopted
      case CLUSTER_VERSION, MEMBER_ATTRIBUTES, DOWNGRADE -> {} // the members publish them again
      case OPERATION_NOT_SET -> throw new IOException("it has the unknown type " + field);
    }
  }

  private LeaseGrantRequest withMinTtl(LeaseGrantRequest grant) {
    return grant.toBuilder().setTTL(Math.max(grant.getTTL(), minLeaseTtlSeconds)).build();
  }

  /// Throws if etcd may have applied a command differently, whether or not Kvorum would accept it:
  /// a transaction that fails Kvorum's validation, a password that is not hashed, or a lease
  /// revocation with outdated credentials.
  private void checkRequest(LogCommand command) throws IOException {
    if (command.hasTxn()
        && new RequestValidator(Integer.MAX_VALUE).check(command.getTxn()).isPresent()) {
      throw new IOException("it is a transaction that Kvorum does not accept");
    }
    if (hasUnhashedPassword(command.getAuthChange())) {
      throw new IOException("it sets a password as etcd 3.4 did");
    }
    if (command.hasLeaseRevoke()) {
      AuthState auth = store.auth(AuthState::of);
      if (auth.isEnabled() && command.getUser().getAuthRevision() < auth.revision()) {
        throw dependsOnRelease();
      }
    }
  }

  private static boolean hasUnhashedPassword(AuthChange change) {
    var add = change.getUserAdd();
    var update = change.getUserChangePassword();
    return (!add.getPassword().isEmpty()
            && add.getHashedPassword().isEmpty()
            && !add.getOptions().getNoPassword())
        || (!update.getPassword().isEmpty() && update.getHashedPassword().isEmpty());
  }

  /// Throws if etcd may have accepted a command that Kvorum has rejected. Depending on its release,
  /// etcd does not:
  ///
  /// - authorize a nested transaction, or reject its puts during a NOSPACE alarm;
  /// - check the extra permissions that a put in a transaction needs for `prev_kv` or a lease;
  /// - validate the key range in RoleGrantPermission.
  ///
  /// Nor does etcd have Kvorum's limits on the values that `ignore_value` copies, or on the number
  /// of alarms.
  private static void checkRejection(LogCommand command, Rejection rejection) throws IOException {
    boolean isNested = TxnPath.containsOperation(command.getTxn(), RequestOp::hasRequestTxn);
    boolean isUncertain =
        switch (rejection) {
          case Rejection.Auth(var error) ->
              isNested
                  || (error == AuthError.PERMISSION_DENIED
                      && TxnPath.containsOperation(
                          command.getTxn(), TailReplayer::usesPrevKvOrLease))
                  || (error == AuthError.INVALID_MANAGEMENT
                      && command.getAuthChange().hasRoleGrantPermission());
          case Rejection.NoSpace() -> isNested;
          case Rejection.RetainedValuesTooLarge() -> true;
          case Rejection.TooManyAlarms() -> true;
          default -> false;
        };
    if (isUncertain) {
      throw dependsOnRelease();
    }
  }

  private static boolean usesPrevKvOrLease(RequestOp operation) {
    return operation.getRequestPut().getPrevKv() || operation.getRequestPut().getLease() != 0;
  }

  private static IOException dependsOnRelease() {
    return new IOException("its outcome depends on the release that applies it");
  }
}
