package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/// What a request needs permission for (spec/api.md §3.7). This is the only place that knows which
/// keys a request reads and writes; [AuthState] judges the result.
///
/// Ranges are described as the client sent them. A transaction needs the rights for both branches
/// and for everything that is nested in them, because nobody knows yet which operations will run.
public sealed interface RequiredAccess {
  /// Anybody may make the request.
  RequiredAccess NOTHING = new Nothing();

  /// Everybody may make the request who has said who he is.
  RequiredAccess ANY_USER = new AnyUser();

  /// The request needs the role `root`.
  RequiredAccess ROOT = new Root();

  /// No client may make the request, only a member.
  RequiredAccess MEMBERS_ONLY = new MembersOnly();

  /// See [#NOTHING].
  record Nothing() implements RequiredAccess {}

  /// See [#ANY_USER].
  record AnyUser() implements RequiredAccess {}

  /// See [#ROOT].
  record Root() implements RequiredAccess {}

  /// See [#MEMBERS_ONLY].
  record MembersOnly() implements RequiredAccess {}

  /// The request shows a user. He may see himself; everybody else needs the role `root`.
  record ShowUser(String name) implements RequiredAccess {}

  /// The request shows a role. Users who have it may see it; everybody else needs the role `root`.
  record ShowRole(String name) implements RequiredAccess {}

  /// The request needs all these rights. If there are none, anybody may make it, but not with an
  /// outdated token.
  record Keys(List<KeyUse> uses) implements RequiredAccess {
    public Keys {
      uses = List.copyOf(uses);
    }
  }

  /// The request concerns all keys that are attached to some leases, and needs the right for each
  /// of them. Every user may make it if there are none.
  record Leases(Right right, List<LeaseId> leases) implements RequiredAccess {
    public Leases {
      leases = List.copyOf(leases);
    }
  }

  /// What is done with a key.
  enum Right {
    READ,
    WRITE
  }

  /// One right that a request needs.
  sealed interface KeyUse {
    /// The right for all keys of a range.
    record InRange(Right right, KeyRange range) implements KeyUse {}

    /// The right to attach a key to a lease. Whoever revokes the lease deletes all its keys, so
    /// only those may add one who may write them all.
    record Attaching(ByteString key, LeaseId lease) implements KeyUse {}
  }

  /// Returns the access for reading or watching a range.
  static RequiredAccess reading(KeyRange range) {
    return new Keys(List.of(new KeyUse.InRange(Right.READ, range)));
  }

  /// Returns the access for a request that reads keys.
  ///
  /// @throws IllegalArgumentException for other requests
  static RequiredAccess ofRead(MessageLite request) {
    return switch (request) {
      case RangeRequest range -> reading(KeyRange.of(range.getKey(), range.getRangeEnd()));
      case TxnRequest txn -> of(txn);
      default -> throw new IllegalArgumentException("not a read: " + request.getClass());
    };
  }

  private static RequiredAccess of(TxnRequest request) {
    List<KeyUse> uses = new ArrayList<>();
    Deque<TxnRequest> open = new ArrayDeque<>();
    open.push(request);
    while (!open.isEmpty()) {
      TxnRequest txn = open.pop();
      for (Compare guard : txn.getCompareList()) {
        uses.add(in(Right.READ, guard.getKey(), guard.getRangeEnd()));
      }
      Stream.of(txn.getSuccessList(), txn.getFailureList())
          .flatMap(List::stream)
          .forEach(operation -> add(operation, uses, open));
    }
    return new Keys(uses);
  }

  private static void add(RequestOp operation, List<KeyUse> uses, Deque<TxnRequest> open) {
    switch (operation.getRequestCase()) {
      case REQUEST_RANGE -> {
        RangeRequest range = operation.getRequestRange();
        uses.add(in(Right.READ, range.getKey(), range.getRangeEnd()));
      }
      case REQUEST_PUT -> add(operation.getRequestPut(), uses);
      case REQUEST_DELETE_RANGE -> add(operation.getRequestDeleteRange(), uses);
      case REQUEST_TXN -> open.push(operation.getRequestTxn());
      case REQUEST_NOT_SET -> {} // does nothing
    }
  }

  private static void add(PutRequest put, List<KeyUse> uses) {
    uses.add(in(Right.WRITE, put.getKey(), ByteString.EMPTY));
    if (put.getPrevKv()) {
      uses.add(in(Right.READ, put.getKey(), ByteString.EMPTY));
    }
    if (put.getLease() != 0) {
      uses.add(new KeyUse.Attaching(put.getKey(), new LeaseId(put.getLease())));
    }
  }

  private static void add(DeleteRangeRequest delete, List<KeyUse> uses) {
    uses.add(in(Right.WRITE, delete.getKey(), delete.getRangeEnd()));
    if (delete.getPrevKv()) {
      uses.add(in(Right.READ, delete.getKey(), delete.getRangeEnd()));
    }
  }

  private static KeyUse in(Right right, ByteString key, ByteString rangeEnd) {
    return new KeyUse.InRange(right, KeyRange.of(key, rangeEnd));
  }

  /// Returns the access that a command of the log needs.
  static RequiredAccess of(LogCommand command) {
    return switch (command.getCommandCase()) {
      case PUT -> {
        List<KeyUse> uses = new ArrayList<>();
        add(command.getPut(), uses);
        yield new Keys(uses);
      }
      case DELETE_RANGE -> {
        List<KeyUse> uses = new ArrayList<>();
        add(command.getDeleteRange(), uses);
        yield new Keys(uses);
      }
      case TXN -> of(command.getTxn());
      case LEASE_GRANT -> ANY_USER;
      case LEASE_REVOKE ->
          new Leases(Right.WRITE, List.of(new LeaseId(command.getLeaseRevoke().getID())));
      case ALARM ->
          command.getAlarm().getAction() == AlarmRequest.AlarmAction.GET ? ANY_USER : ROOT;
      case COMPACTION, MEMBER_CHANGE, MEMBER_ADDRESSES, AUTH_CHANGE -> ROOT;
      case LEASE_EXPIRY, LEASE_CHECKPOINTS, MEMBER_ATTRIBUTES, CLUSTER_VERSION, LOGIN ->
          MEMBERS_ONLY;
      case COMMAND_NOT_SET -> NOTHING; // the state machine stops the member
    };
  }
}
