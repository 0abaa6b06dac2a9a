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

/// Applies the entries that etcd's database lacks, by translating them into Kvorum's commands.
///
/// An entry that etcd rejected must be rejected here too, or all later revisions would be off by
/// one. etcd's files do not name its patch release, so this fails on any entry whose outcome
/// differs between releases (spec/api-3.4-differences.md), or between etcd and Kvorum.
final class TailReplayer implements EtcdWal.EntryConsumer {
  /// Where etcd 3.5 publishes attributes and versions through its v2 store.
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

  /// Skips membership changes, because the members are taken from a database that has applied them.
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

  /// Returns no command if the request changes nothing that is adopted.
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

  /// etcd authorizes compactions, grants and alarms before it proposes them, so they run as the
  /// member's own.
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
