package io.kvorum.benchmarks.load;

import io.grpc.MethodDescriptor;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.Collections;

/// Workloads that let one client starve the others. They read [#KEYS], which must exist with
/// 256-byte values, and write only to other keys.
public enum GreedyWorkload {
  LARGE_RANGES("64 concurrent ranges of 28 MB", 64),
  PUTS("5,000 puts in flight", 5_000),
  READ_TXN("a read-only Txn with 128 range compares", 1),
  WRITE_TXN("a Txn with 128 range compares and a put", 1),
  SORTED_RANGES("300 sorted ranges in flight", 300);

  public static final BenchmarkKeys KEYS = BenchmarkKeys.of(100_000);

  private static final BenchmarkKeys WRITE_KEYS = new BenchmarkKeys("/registry/neighbors/", 10_000);
  private static final int KEYS_IN_28_MB = 90_000;
  private static final int COMPARES = 128; // etcd's default for --max-txn-ops

  /// etcd holds all key-values of a sorted range in memory, so 300 concurrent sorts of all keys
  /// could run the machine out of memory.
  private static final int SORTED_KEYS = 10_000;

  private final String description;
  private final int inFlight;

  GreedyWorkload(String description, int inFlight) {
    this.description = description;
    this.inFlight = inFlight;
  }

  public String description() {
    return description;
  }

  int inFlight() {
    return inFlight;
  }

  Workload workload() {
    return switch (this) {
      case LARGE_RANGES -> repeat(KVGrpc.getRangeMethod(), range(KEYS_IN_28_MB).build());
      case PUTS -> new PutWorkload(WRITE_KEYS, ValueGenerator.random(256));
      case READ_TXN -> repeat(KVGrpc.getTxnMethod(), compares().build());
      case WRITE_TXN ->
          repeat(
              KVGrpc.getTxnMethod(),
              compares()
                  .addSuccess(
                      RequestOp.newBuilder()
                          .setRequestPut(PutRequest.newBuilder().setKey(WRITE_KEYS.first())))
                  .build());
      case SORTED_RANGES ->
          repeat(
              KVGrpc.getRangeMethod(),
              range(SORTED_KEYS)
                  .setSortTarget(RangeRequest.SortTarget.MOD)
                  .setSortOrder(RangeRequest.SortOrder.DESCEND)
                  .setLimit(10)
                  .build());
    };
  }

  private static RangeRequest.Builder range(int keys) {
    return RangeRequest.newBuilder().setKey(KEYS.first()).setRangeEnd(KEYS.key(keys));
  }

  /// Every compare holds for every key, so the server cannot stop early.
  private static TxnRequest.Builder compares() {
    Compare allExist =
        Compare.newBuilder()
            .setKey(KEYS.first())
            .setRangeEnd(KEYS.end())
            .setTarget(Compare.CompareTarget.VERSION)
            .setResult(Compare.CompareResult.GREATER)
            .setVersion(0)
            .build();
    return TxnRequest.newBuilder().addAllCompare(Collections.nCopies(COMPARES, allExist));
  }

  private static <ReqT> Workload repeat(MethodDescriptor<ReqT, ?> method, ReqT request) {
    MethodDescriptor<ReqT, byte[]> discardingMethod = RawResponses.discarding(method);
    return (connection, _, _) ->
        callback ->
            connection.call(
                discardingMethod, request, callback::onFailure, _ -> callback.onSuccess("call", 1));
  }
}
