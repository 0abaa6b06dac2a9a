package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Compares the operation counter metrics (spec/operations.md §3).
@Tag("full")
class OperationCountsIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final RangeRequest RANGE = RangeRequest.newBuilder().setKey(KEY).build();
  private static final RequestOp RANGE_IN_TXN =
      RequestOp.newBuilder().setRequestRange(RANGE).build();

  /// Includes read-only transactions, which bypass the log. No key is overwritten or deleted,
  /// because etcd would also count the reads it makes for watchers.
  @Test
  void readsAndWrites_standaloneAndInTxns_areCountedAsInEtcd() throws Exception {
    OptionalProgram.ETCD.require();
    try (ServerPair pair = ServerPair.start()) {
      LockStep servers = new LockStep(pair, "operations that are counted");
      Map<String, Integer> kvorumBefore = counts(pair.subjectProcess());
      Map<String, Integer> etcdBefore = counts(pair.referenceProcess()); // includes health checks
      for (Command command :
          List.of(
              new Command.Put(put("k")),
              new Command.Range(RANGE),
              new Command.Range(RANGE.toBuilder().setSerializable(true).build()),
              new Command.Range(RANGE.toBuilder().setRangeEnd(Keys.ZERO).build()),
              new Command.RangeStream(RANGE),
              txn(RANGE_IN_TXN),
              txn(RANGE_IN_TXN, RANGE_IN_TXN),
              txn(RANGE_IN_TXN, RequestOp.newBuilder().setRequestPut(put("other")).build()),
              new Command.DeleteRange(DeleteRangeRequest.newBuilder().setKey(Keys.ZERO).build()))) {
        servers.exchange(command);
      }

      Map<String, Integer> counted = since(kvorumBefore, counts(pair.subjectProcess()));

      assertThat(counted).isEqualTo(since(etcdBefore, counts(pair.referenceProcess())));
      assertThat(counted).containsEntry("etcd_mvcc_range_total", 8);
    }
  }

  @Test
  void leaseWithKeys_revoked_isCountedAsInEtcd() throws Exception {
    OptionalProgram.ETCD.require();
    try (ServerPair pair = ServerPair.start()) {
      LockStep servers = new LockStep(pair, "a revocation");
      String metrics =
          "etcd_mvcc_(put|delete|txn)_total|etcd_debugging_lease_(granted|revoked)_total";
      servers.exchange(
          new Command.LeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build()));
      for (String key : List.of("a", "b", "c")) {
        servers.exchange(new Command.Put(put(key).toBuilder().setLease(7).build()));
      }

      servers.exchange(new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build()));

      assertThat(counts(pair.subjectProcess(), metrics))
          .isEqualTo(counts(pair.referenceProcess(), metrics))
          .containsEntry("etcd_mvcc_delete_total", 3);
    }
  }

  @Test
  void requests_acceptedAndRejected_areLabeledAsInEtcd() throws Exception {
    OptionalProgram.ETCD.require();
    try (ServerPair pair = ServerPair.start()) {
      LockStep servers = new LockStep(pair, "requests that are timed");
      String metrics =
          "etcd_server_proposals_failed_total|etcd_server_request_duration_seconds_count"
              + "\\{success=\"true\",type=\"(Put|DeleteRange|Txn|Compaction|Lease\\w+)\"}";

      for (Command command :
          List.of(
              new Command.Put(put("k")),
              new Command.Put(put("k").toBuilder().setLease(7).build()), // lease not found
              txn(RequestOp.newBuilder().setRequestPut(put("other")).build()),
              new Command.DeleteRange(DeleteRangeRequest.newBuilder().setKey(KEY).build()),
              new Command.LeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build()),
              new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build()))) {
        servers.exchange(command);
      }

      assertThat(counts(pair.subjectProcess(), metrics))
          .containsEntry(
              "etcd_server_request_duration_seconds_count{success=\"true\",type=\"DeleteRange\"}",
              1)
          .isEqualTo(counts(pair.referenceProcess(), metrics));
    }
  }

  private static Map<String, Integer> since(
      Map<String, Integer> before, Map<String, Integer> after) {
    Map<String, Integer> added = new TreeMap<>(after);
    before.forEach((name, count) -> added.merge(name, -count, Integer::sum));
    return added;
  }

  private static PutRequest put(String key) {
    return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  private static Command.Txn txn(RequestOp... operations) {
    return new Command.Txn(TxnRequest.newBuilder().addAllSuccess(List.of(operations)).build());
  }

  private static Map<String, Integer> counts(ServerProcess server) throws Exception {
    return counts(server, "etcd_mvcc_(put|delete|range|txn)_total");
  }

  private static Map<String, Integer> counts(ServerProcess server, String pattern)
      throws Exception {
    Map<String, Integer> counts = new TreeMap<>();
    server
        .get("/metrics")
        .lines()
        .filter(line -> line.matches("(" + pattern + ") .*"))
        .map(line -> line.split(" ", 2))
        .forEach(sample -> counts.put(sample[0], Double.valueOf(sample[1]).intValue()));
    return counts;
  }
}
