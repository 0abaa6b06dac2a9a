package io.kvorum.simulation.workload;

import static io.kvorum.simulation.check.Violation.Guarantee.PERMISSION;
import static io.kvorum.simulation.workload.Workloads.bytes;

import com.google.protobuf.ByteString;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.simulation.machine.Scheduler;
import java.util.random.RandomGenerator;

/// Sends every kind of request as a user who may read keys 0 and 1, write keys 1 and 2, and do
/// nothing with key 3. Exactly those that stay within these permissions may succeed.
final class PermissionWorkload {
  static final ByteString READ_WRITE_KEY = key(1);

  private static final int KEYS = 4;

  private final Workloads shared;
  private final Client user;
  private final RandomGenerator random = Scheduler.current().random();
  private boolean isPermitted;

  PermissionWorkload(Workloads shared, Client user) {
    this.shared = shared;
    this.user = user;
  }

  static void grant(Client root) {
    grant(root, Permission.Type.READ, 0);
    grant(root, Permission.Type.WRITE, 1);
  }

  private static void grant(Client root, Permission.Type type, int first) {
    root.insist(
        AuthGrpc.getRoleGrantPermissionMethod(),
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName(AuthWorkload.USER)
            .setPerm(
                Permission.newBuilder()
                    .setKey(key(first))
                    .setRangeEnd(key(first + 2))
                    .setPermType(type))
            .build(),
        "already granted");
  }

  private static ByteString key(int number) {
    return bytes("p/" + number);
  }

  void step() {
    shared.think();
    isPermitted = true;
    RequestOp request = request();
    Client.Reply<ResponseOp> reply = shared.execute(user, request);
    PERMISSION.check(
        isPermitted ? !reply.hasError("permission denied") : !reply.isOk(),
        "%s has returned %s",
        request,
        reply.status());
  }

  private RequestOp request() {
    int first = random.nextInt(KEYS);
    int end = first + 1 + random.nextInt(2);
    return switch (random.nextInt(4)) {
      case 0 -> range(first, end);
      case 1 -> put(first);
      case 2 -> delete(first, end);
      default -> txn(first);
    };
  }

  private void access(int first, int end, boolean isRead, boolean isWrite) {
    isPermitted &= (!isRead || end <= 2) && (!isWrite || (first >= 1 && end <= 3));
  }

  private RequestOp range(int first, int end) {
    access(first, end, /* isRead= */ true, /* isWrite= */ false);
    return RequestOp.newBuilder()
        .setRequestRange(RangeRequest.newBuilder().setKey(key(first)).setRangeEnd(key(end)))
        .build();
  }

  private RequestOp put(int number) {
    RequestOp put = shared.put(key(number), 0);
    access(number, number + 1, put.getRequestPut().getPrevKv(), /* isWrite= */ true);
    return put;
  }

  private RequestOp delete(int first, int end) {
    boolean hasPrevKv = random.nextBoolean();
    access(first, end, hasPrevKv, /* isWrite= */ true);
    return RequestOp.newBuilder()
        .setRequestDeleteRange(
            DeleteRangeRequest.newBuilder()
                .setKey(key(first))
                .setRangeEnd(key(end))
                .setPrevKv(hasPrevKv))
        .build();
  }

  /// Both branches need permission, whichever is taken.
  private RequestOp txn(int compared) {
    access(compared, compared + 1, /* isRead= */ true, /* isWrite= */ false);
    return RequestOp.newBuilder()
        .setRequestTxn(
            TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(key(compared)).setVersion(0))
                .addSuccess(request())
                .addFailure(request()))
        .build();
  }
}
