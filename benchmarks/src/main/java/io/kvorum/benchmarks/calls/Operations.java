package io.kvorum.benchmarks.calls;

import static io.kvorum.benchmarks.calls.Call.Scope.CONCURRENT;
import static io.kvorum.benchmarks.calls.Call.Scope.ONCE;
import static io.kvorum.benchmarks.calls.Call.Scope.SERIAL;
import static io.kvorum.benchmarks.calls.Check.EXACT;
import static io.kvorum.benchmarks.calls.Check.SUCCESS;

import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.MemberUpdateRequest;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.StatusRequest;
import java.util.List;
import java.util.random.RandomGenerator;

/// The calls of etcd's services `Cluster` and `Maintenance`, and compactions.
final class Operations {
  private Operations() {}

  /// Returns the calls whose cost does not depend on the store.
  static List<Call> onMember() {
    return List.of(
        Call.of(
            "Status",
            CONCURRENT,
            SUCCESS,
            (client, _) ->
                List.of(
                    client.call(
                        MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance()))),
        Call.of(
            "Alarm",
            CONCURRENT,
            EXACT,
            (client, _) ->
                List.of(
                    client.call(
                        MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance()))),
        Call.of(
            "MemberList",
            CONCURRENT,
            SUCCESS,
            (client, _) ->
                List.of(
                    client.call(
                        ClusterGrpc.getMemberListMethod(),
                        MemberListRequest.newBuilder().setLinearizable(true).build()))),
        Call.of(
            "MemberAdd, MemberUpdate and MemberRemove of a learner",
            SERIAL,
            SUCCESS,
            Operations::addAndRemove));
  }

  /// Returns the calls that read the whole store. They must precede the timed writes, after which
  /// the stores differ in size.
  static List<Call> onStore(Call.Scope scope) {
    return List.of(
        Call.of(
            "HashKV",
            scope,
            SUCCESS,
            (client, _) ->
                List.of(
                    client.call(
                        MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance()))),
        Call.of(
            "Hash",
            scope,
            SUCCESS,
            (client, _) ->
                List.of(
                    client.call(
                        MaintenanceGrpc.getHashMethod(), HashRequest.getDefaultInstance()))),
        Call.of(
            "Snapshot",
            scope,
            SUCCESS,
            (client, _) ->
                client.callForAll(
                    MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance())));
  }

  /// Discards the generated history, which both servers have alike.
  static Call compaction(Store.Revisions revisions) {
    CompactionRequest request =
        CompactionRequest.newBuilder().setRevision(revisions.last()).setPhysical(true).build();
    return Call.of(
        "Compact, physically",
        ONCE,
        EXACT,
        (client, _) -> List.of(client.call(KVGrpc.getCompactMethod(), request)));
  }

  /// A member's ID is a hash of its URL and the second, and cannot be used twice. Nothing listens
  /// on the discard port.
  private static List<Response<?>> addAndRemove(Client client, RandomGenerator random) {
    String url =
        "http://127.%d.%d.%d:9"
            .formatted(random.nextInt(256), random.nextInt(256), random.nextInt(1, 255));
    MemberAddRequest add =
        MemberAddRequest.newBuilder().addPeerURLs(url).setIsLearner(true).build();
    long id = client.call(ClusterGrpc.getMemberAddMethod(), add).parse().getMember().getID();
    return List.of(
        client.call(
            ClusterGrpc.getMemberUpdateMethod(),
            MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(url).build()),
        client.call(
            ClusterGrpc.getMemberRemoveMethod(),
            MemberRemoveRequest.newBuilder().setID(id).build()));
  }
}
