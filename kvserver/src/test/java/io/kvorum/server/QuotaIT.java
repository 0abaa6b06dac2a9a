package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc.MaintenanceBlockingStub;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.StatusResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what clients and operators see when a member exceeds its quota (decision 22).
class QuotaIT {
  private static final long QUOTA_BYTES = 4 << 20;
  private static final int VALUE_BYTES = 40_000;

  @TempDir private Path directory;

  @Test
  void quotaExceeded_putRejected_healthStatusAndMetricsAgree() throws Exception {
    try (RunningMember served =
        new RunningMember(directory, builder -> builder.quotaBackendBytes(QUOTA_BYTES))) {
      MaintenanceBlockingStub maintenance = MaintenanceGrpc.newBlockingStub(served.channel());

      int puts = putUntilRejected(KVGrpc.newBlockingStub(served.channel()));

      String health = served.get("/health");
      StatusResponse status = maintenance.status(StatusRequest.getDefaultInstance());
      assertThat(health).contains("ALARM NOSPACE");
      assertThat(maintenance.alarm(AlarmRequest.getDefaultInstance()).getAlarmsList())
          .extracting(alarm -> alarm.getAlarm())
          .containsExactly(AlarmType.NOSPACE);
      assertThat(status.getErrorsList()).hasSize(1).first().asString().contains("NOSPACE");
      assertThat(status.getDbSize()).isBetween(QUOTA_BYTES * 95 / 100, QUOTA_BYTES);
      assertThat(status.getDbSizeInUse()).isLessThanOrEqualTo(status.getDbSize());
      assertThat(served.get("/metrics").lines())
          .contains(
              "etcd_server_quota_backend_bytes " + QUOTA_BYTES,
              "etcd_mvcc_db_total_size_in_bytes " + status.getDbSize(),
              "etcd_mvcc_db_total_size_in_use_in_bytes " + status.getDbSizeInUse());
      assertThat(puts).as("each value counts once").isEqualTo((int) (QUOTA_BYTES / VALUE_BYTES));
    }
  }

  /// Puts the same key until a put is rejected, and returns the number of successful puts.
  private static int putUntilRejected(KVBlockingStub kv) {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
            .build();
    int puts = 0;
    while (true) {
      try {
        var _ = kv.put(put);
        puts++;
      } catch (StatusRuntimeException refused) {
        assertThat(refused).hasMessageContaining("mvcc: database space exceeded");
        return puts;
      }
    }
  }
}
