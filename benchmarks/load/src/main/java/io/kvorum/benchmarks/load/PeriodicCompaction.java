package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import java.util.concurrent.TimeUnit;

/// Compacts history as the Kubernetes API server does, but 60 times as often: every interval, up to
/// the revision that was current one interval earlier. The server thus retains between one and two
/// intervals of history. Confined to its connection's event loop.
final class PeriodicCompaction {
  private static final long INTERVAL_MILLIS = 5_000;
  private static final MethodDescriptor<RangeRequest, byte[]> RANGE =
      RawResponses.of(KVGrpc.getRangeMethod());
  private static final MethodDescriptor<CompactionRequest, byte[]> COMPACT =
      RawResponses.of(KVGrpc.getCompactMethod());

  private final Connection connection;
  private long previousRevision;

  private PeriodicCompaction(Connection connection) {
    this.connection = connection;
  }

  /// Starts compacting. The first compaction comes after half an interval, so that none coincides
  /// with the start or the end of a run that lasts a whole number of intervals.
  static void start(Connection connection) {
    PeriodicCompaction compaction = new PeriodicCompaction(connection);
    compaction.readRevision();
    var _ =
        connection
            .loop()
            .scheduleAtFixedRate(
                compaction::compact, INTERVAL_MILLIS / 2, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void compact() {
    connection.call(
        COMPACT,
        CompactionRequest.newBuilder().setRevision(previousRevision).build(),
        this::onFailure,
        _ -> {});
    readRevision();
  }

  private void readRevision() {
    connection.call(
        RANGE,
        RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("compact_rev_key")).build(),
        this::onFailure,
        response -> previousRevision = RawResponses.revision(response));
  }

  private void onFailure(Status status) {
    if (status.getCode() != Status.Code.OUT_OF_RANGE) { // already compacted
      connection.recorder().recordFailure(status);
    }
  }
}
