package io.kvorum.backup.adoption;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.backup.adoption.WalSummary.WalEntry;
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
  private static final int REQUEST_ID = 1;
  private static final int HEADER = 100;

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
      LogCommand command = translate(WireMessage.parse(entry.payload()));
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
  private LogCommand translate(WireMessage request) throws IOException {
    if (!request.fieldNumbers().contains(HEADER)) {
      if (!V2_METADATA.matcher(request.bytes(3).toStringUtf8()).matches()) {
        throw new IOException("it is a request of the v2 API");
      }
      return LogCommand.getDefaultInstance();
    }
    List<Integer> fields =
        request.fieldNumbers().stream()
            .filter(field -> field != REQUEST_ID && field != HEADER)
            .toList();
    if (fields.size() != 1) {
      throw new IOException("it has the fields " + fields);
    }
    LogCommand.Builder command = LogCommand.newBuilder();
    WireMessage header = request.message(HEADER);
    if (!header.bytes(2).isEmpty()) {
      command.setUser(
          AuthenticatedUser.newBuilder()
              .setName(header.bytes(2).toStringUtf8())
              .setAuthRevision(header.varint(3)));
    }
    setCommand(command, fields.getFirst(), request.bytes(fields.getFirst()));
    return command.build();
  }

  /// etcd authorizes compactions, grants and alarms before it proposes them, so they run as the
  /// member's own.
  private void setCommand(LogCommand.Builder command, int field, ByteString body)
      throws IOException {
    switch (field) {
      case 4 -> command.getPutBuilder().mergeFrom(body);
      case 5 -> command.getDeleteRangeBuilder().mergeFrom(body);
      case 6 -> command.getTxnBuilder().mergeFrom(body);
      case 7 -> command.setMember(true).getCompactionBuilder().mergeFrom(body);
      case 8 -> command.setMember(true).setLeaseGrant(parseGrant(body));
      case 9 -> command.getLeaseRevokeBuilder().mergeFrom(body);
      case 10 -> command.setMember(true).getAlarmBuilder().mergeFrom(body);
      case 1000 -> command.getAuthChangeBuilder().getEnableBuilder().mergeFrom(body);
      case 1011 -> command.getAuthChangeBuilder().getDisableBuilder().mergeFrom(body);
      case 1100 -> command.getAuthChangeBuilder().getUserAddBuilder().mergeFrom(body);
      case 1101 -> command.getAuthChangeBuilder().getUserDeleteBuilder().mergeFrom(body);
      case 1103 -> command.getAuthChangeBuilder().getUserChangePasswordBuilder().mergeFrom(body);
      case 1104 -> command.getAuthChangeBuilder().getUserGrantRoleBuilder().mergeFrom(body);
      case 1105 -> command.getAuthChangeBuilder().getUserRevokeRoleBuilder().mergeFrom(body);
      case 1200 -> command.getAuthChangeBuilder().getRoleAddBuilder().mergeFrom(body);
      case 1201 -> command.getAuthChangeBuilder().getRoleDeleteBuilder().mergeFrom(body);
      case 1203 -> command.getAuthChangeBuilder().getRoleGrantPermissionBuilder().mergeFrom(body);
      case 1204 -> command.getAuthChangeBuilder().getRoleRevokePermissionBuilder().mergeFrom(body);
      case 3, 1013, 1102, 1106, 1107, 1202 -> {} // reads
      case 11, 1012 -> {} // lease checkpoints and tokens
      case 1300, 1301, 1302 -> {} // versions and attributes, which the members publish again
      default -> throw new IOException("it has the unknown type " + field);
    }
  }

  private LeaseGrantRequest parseGrant(ByteString body) throws InvalidProtocolBufferException {
    LeaseGrantRequest grant = LeaseGrantRequest.parseFrom(body);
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
                      && TxnPath.containsOperation(command.getTxn(), TailReplayer::readsOrAttaches))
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

  private static boolean readsOrAttaches(RequestOp operation) {
    return operation.getRequestPut().getPrevKv() || operation.getRequestPut().getLease() != 0;
  }

  private static IOException dependsOnRelease() {
    return new IOException("its outcome depends on the release that applies it");
  }
}
