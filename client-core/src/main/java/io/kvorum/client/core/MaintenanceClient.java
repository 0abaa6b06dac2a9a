package io.kvorum.client.core;

import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmRequest.AlarmAction;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.DefragmentResponse;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.proto.etcd.MoveLeaderResponse;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.StatusResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Maintenance operations. Except for alarms, they apply to the member that serves the request. To
/// target a specific member, use a client with only that endpoint.
public final class MaintenanceClient {
  private final CallExecutor callExecutor;

  MaintenanceClient(CallExecutor callExecutor) {
    this.callExecutor = callExecutor;
  }

  /// Returns a view whose calls time out after `timeout`, including their retries.
  public MaintenanceClient withTimeout(Duration timeout) {
    return new MaintenanceClient(callExecutor.withTimeout(timeout));
  }

  public CompletableFuture<StatusResponse> status() {
    return callExecutor.readLocally(
        MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
  }

  /// Returns the hash of the member's keys at `revision`, or at its current revision if 0.
  public CompletableFuture<HashKVResponse> hashKv(long revision) {
    return callExecutor.readLocally(
        MaintenanceGrpc.getHashKVMethod(),
        HashKVRequest.newBuilder().setRevision(revision).build());
  }

  /// Releases the member's unused disk space to the file system. The member may be slow to respond
  /// in the meantime.
  public CompletableFuture<DefragmentResponse> defragment() {
    return callExecutor.readLocally(
        MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
  }

  /// Streams a backup of the member's entire store in etcd's file format. The call timeout applies
  /// to the whole transfer.
  ///
  /// @param consumer appends the `blob` of each message to the file. Blocking applies backpressure
  ///   to the member. If it throws, the call fails with that exception as the cause
  /// @return the last message, which contains the SHA-256 of all preceding bytes
  public CompletableFuture<SnapshotResponse> snapshot(Consumer<SnapshotResponse> consumer) {
    return callExecutor.readStreamLocally(
        MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance(), consumer);
  }

  /// Transfers leadership to member `id`. Must be sent to the leader.
  public CompletableFuture<MoveLeaderResponse> moveLeader(long id) {
    return callExecutor.write(
        MaintenanceGrpc.getMoveLeaderMethod(),
        MoveLeaderRequest.newBuilder().setTargetID(id).build());
  }

  /// Lists the cluster's active alarms.
  public CompletableFuture<AlarmResponse> alarms() {
    return callExecutor.read(
        MaintenanceGrpc.getAlarmMethod(),
        AlarmRequest.newBuilder().setAction(AlarmAction.GET).build());
  }

  /// Raises an alarm, whose member need not exist.
  public CompletableFuture<AlarmResponse> raise(AlarmMember alarm) {
    return update(AlarmAction.ACTIVATE, alarm);
  }

  /// Disarms an alarm. The response contains the alarm if it was active.
  public CompletableFuture<AlarmResponse> disarm(AlarmMember alarm) {
    return update(AlarmAction.DEACTIVATE, alarm);
  }

  private CompletableFuture<AlarmResponse> update(AlarmAction action, AlarmMember alarm) {
    return callExecutor.write(
        MaintenanceGrpc.getAlarmMethod(),
        AlarmRequest.newBuilder()
            .setAction(action)
            .setMemberID(alarm.getMemberID())
            .setAlarm(alarm.getAlarm())
            .build());
  }
}
