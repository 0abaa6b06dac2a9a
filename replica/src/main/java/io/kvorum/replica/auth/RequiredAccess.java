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

/// The permissions that a request requires (spec/api.md §3.7). This is the only place that
/// determines which keys a request reads and writes; [AuthState] checks the result.
///
/// Ranges are recorded as the client sent them. A transaction requires permissions for both
/// branches, including nested transactions, because it is not yet known which operations will run.
public sealed interface RequiredAccess {
  /// No permission is required.
  RequiredAccess NONE = new None();

  /// Requires an authenticated user.
  RequiredAccess ANY_USER = new AnyUser();

  /// Requires the `root` role.
  RequiredAccess ROOT = new Root();

  /// Reserved for members; denied to all clients.
  RequiredAccess MEMBERS_ONLY = new MembersOnly();

  /// See [#NONE].
  record None() implements RequiredAccess {}

  /// See [#ANY_USER].
  record AnyUser() implements RequiredAccess {}

  /// See [#ROOT].
  record Root() implements RequiredAccess {}

  /// See [#MEMBERS_ONLY].
  record MembersOnly() implements RequiredAccess {}

  /// Reads a user. Users can read their own record; anyone else needs the `root` role.
  record ReadUser(String name) implements RequiredAccess {}

  /// Reads a role. Users that have the role can read it; anyone else needs the `root` role.
  record ReadRole(String name) implements RequiredAccess {}

  /// Requires all of these key permissions. If the list is empty, any client is allowed unless its
  /// token is stale.
  record Keys(List<KeyAccess> accesses) implements RequiredAccess {
    public Keys {
      accesses = List.copyOf(accesses);
    }
  }

  /// Requires the permission on every key attached to the leases. If there are no such keys, any
  /// user is allowed.
  record Leases(AccessType accessType, List<LeaseId> leases) implements RequiredAccess {
    public Leases {
      leases = List.copyOf(leases);
    }
  }

  /// The type of access to a key.
  enum AccessType {
    READ,
    WRITE
  }

  /// A single key permission that a request requires.
  sealed interface KeyAccess {
    /// Permission on every key in a range.
    record InRange(AccessType accessType, KeyRange range) implements KeyAccess {}

    /// Permission to attach a key to a lease. Revoking a lease deletes all its keys, so attaching
    /// one requires write permission on all of them.
    record AttachToLease(ByteString key, LeaseId lease) implements KeyAccess {}
  }

  /// Returns the access required to read or watch a range.
  static RequiredAccess forRange(KeyRange range) {
    return new Keys(List.of(new KeyAccess.InRange(AccessType.READ, range)));
  }

  /// Returns the access required by a read request.
  ///
  /// @throws IllegalArgumentException if the request is not a read
  static RequiredAccess forRead(MessageLite request) {
    return switch (request) {
      case RangeRequest range -> forRange(KeyRange.of(range.getKey(), range.getRangeEnd()));
      case TxnRequest txn -> {
        Keys keys = of(txn);
        // Of the transactions without keys, etcd checks the token only for an empty one.
        boolean isEmpty = txn.getSuccessCount() + txn.getFailureCount() == 0;
        yield keys.accesses().isEmpty() && !isEmpty ? NONE : keys;
      }
      default -> throw new IllegalArgumentException("not a read: " + request.getClass());
    };
  }

  private static Keys of(TxnRequest request) {
    List<KeyAccess> accesses = new ArrayList<>();
    Deque<TxnRequest> stack = new ArrayDeque<>();
    stack.push(request);
    while (!stack.isEmpty()) {
      TxnRequest txn = stack.pop();
      for (Compare compare : txn.getCompareList()) {
        accesses.add(rangeAccess(AccessType.READ, compare.getKey(), compare.getRangeEnd()));
      }
      Stream.of(txn.getSuccessList(), txn.getFailureList())
          .flatMap(List::stream)
          .forEach(operation -> add(operation, accesses, stack));
    }
    return new Keys(accesses);
  }

  private static void add(RequestOp operation, List<KeyAccess> accesses, Deque<TxnRequest> stack) {
    switch (operation.getRequestCase()) {
      case REQUEST_RANGE -> {
        RangeRequest range = operation.getRequestRange();
        accesses.add(rangeAccess(AccessType.READ, range.getKey(), range.getRangeEnd()));
      }
      case REQUEST_PUT -> add(operation.getRequestPut(), accesses);
      case REQUEST_DELETE_RANGE -> add(operation.getRequestDeleteRange(), accesses);
      case REQUEST_TXN -> stack.push(operation.getRequestTxn());
      case REQUEST_NOT_SET -> {} // no-op
    }
  }

  private static void add(PutRequest put, List<KeyAccess> accesses) {
    accesses.add(rangeAccess(AccessType.WRITE, put.getKey(), ByteString.EMPTY));
    if (put.getPrevKv()) {
      accesses.add(rangeAccess(AccessType.READ, put.getKey(), ByteString.EMPTY));
    }
    if (put.getLease() != 0) {
      accesses.add(new KeyAccess.AttachToLease(put.getKey(), new LeaseId(put.getLease())));
    }
  }

  private static void add(DeleteRangeRequest delete, List<KeyAccess> accesses) {
    accesses.add(rangeAccess(AccessType.WRITE, delete.getKey(), delete.getRangeEnd()));
    if (delete.getPrevKv()) {
      accesses.add(rangeAccess(AccessType.READ, delete.getKey(), delete.getRangeEnd()));
    }
  }

  private static KeyAccess rangeAccess(AccessType accessType, ByteString key, ByteString rangeEnd) {
    return new KeyAccess.InRange(accessType, KeyRange.of(key, rangeEnd));
  }

  /// Returns the access required by a log command.
  static RequiredAccess of(LogCommand command) {
    return switch (command.getCommandCase()) {
      case PUT -> {
        List<KeyAccess> accesses = new ArrayList<>();
        add(command.getPut(), accesses);
        yield new Keys(accesses);
      }
      case DELETE_RANGE -> {
        List<KeyAccess> accesses = new ArrayList<>();
        add(command.getDeleteRange(), accesses);
        yield new Keys(accesses);
      }
      case TXN -> {
        Keys keys = of(command.getTxn());
        yield keys.accesses().isEmpty() ? NONE : keys; // etcd accepts even a stale token here
      }
      case LEASE_GRANT -> ANY_USER;
      case LEASE_REVOKE ->
          new Leases(AccessType.WRITE, List.of(new LeaseId(command.getLeaseRevoke().getID())));
      case ALARM ->
          command.getAlarm().getAction() == AlarmRequest.AlarmAction.GET ? ANY_USER : ROOT;
      case COMPACTION, MEMBER_CHANGE, MEMBER_ADDRESSES, AUTH_CHANGE, PROMOTION, PURGE -> ROOT;
      case LEASE_EXPIRY,
          LEASE_CHECKPOINTS,
          MEMBER_ATTRIBUTES,
          CLUSTER_VERSION,
          AUTHENTICATE,
          QUOTA_ALARM,
          STANDBY_STEP ->
          MEMBERS_ONLY;
      case COMMAND_NOT_SET -> NONE; // the state machine stops the member
    };
  }
}
