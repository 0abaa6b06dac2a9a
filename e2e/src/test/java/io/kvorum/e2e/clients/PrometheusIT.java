package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Reads the metrics of a member after some requests (spec/operations.md §3). `MemberMetricsIT`
/// checks that no name is missing.
@Tag("full")
class PrometheusIT {
  @TempDir private Path directory;

  @Test
  void scrape_afterRequests_reportsThemUnderEtcdMetricNames() throws Exception {
    try (ServerProcess server = ServerProcess.kvorum(directory, "--metrics=extensive")) {
      sendRequests(server);

      String text = server.get("/metrics");
      String second = server.get("/metrics");

      assertThat(text.lines())
          .contains(
              "etcd_server_has_leader 1",
              "etcd_mvcc_put_total 3",
              "etcd_debugging_mvcc_keys_total 3",
              "etcd_debugging_mvcc_current_revision 4",
              "etcd_debugging_lease_granted_total 1",
              "etcd_server_range_duration_seconds_count{success=\"true\"} 1",
              "etcd_mvcc_hash_rev_duration_seconds_count 1",
              "etcd_server_client_requests_total{client_api_version=\"unknown\",type=\"unary\"} 7",
              "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 3",
              "grpc_server_handled_total{grpc_code=\"DataLoss\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 0");
      assertThat(second.lines()).contains("promhttp_metric_handler_requests_total{code=\"200\"} 2");
    }
  }

  private static void sendRequests(ServerProcess server) {
    ManagedChannel channel = server.newChannel();
    var kv = KVGrpc.newBlockingStub(channel);
    var maintenance = MaintenanceGrpc.newBlockingStub(channel);
    for (String key : new String[] {"a", "b", "c"}) {
      var _ = kv.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
    }
    var _ = kv.range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build());
    var _ =
        LeaseGrpc.newBlockingStub(channel)
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build());
    var _ = maintenance.hashKV(HashKVRequest.getDefaultInstance());
    var _ = maintenance.defragment(DefragmentRequest.getDefaultInstance());
    channel.shutdownNow();
  }
}
