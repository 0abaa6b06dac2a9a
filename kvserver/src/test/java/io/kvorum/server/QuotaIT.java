package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc.MaintenanceBlockingStub;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.StatusResponse;
import io.kvorum.proto.etcd.TxnRequest;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what clients and operators see when a member exceeds its quota (decision 11).
class QuotaIT {
  private static final long QUOTA_BYTES = 4 << 20;
  private static final int VALUE_BYTES = 40_000;
  private static final PutRequest PUT =
      PutRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("k"))
          .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
          .build();

  @TempDir private Path directory;

  @Test
  void quotaExceeded_putRejected_healthStatusAndMetricsAgree() throws Exception {
    try (RunningMember served =
        new RunningMember(
            directory,
            builder -> builder.set("quota-backend-bytes", String.valueOf(QUOTA_BYTES)))) {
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

  @Test
  void ignoreValuePuts_retainedValuesExceedTheQuota_areRejectedAndRaiseTheAlarm() throws Exception {
    try (RunningMember served =
        new RunningMember(
            directory,
            builder -> builder.set("quota-backend-bytes", String.valueOf(QUOTA_BYTES)))) {
      KVBlockingStub kv = KVGrpc.newBlockingStub(served.channel());
      TxnRequest.Builder rewrite = TxnRequest.newBuilder();
      for (int i = 0; i < 40; i++) {
        ByteString key = ByteString.copyFromUtf8("k" + i);
        var _ = kv.put(PUT.toBuilder().setKey(key).build());
        rewrite.addSuccessBuilder().getRequestPutBuilder().setKey(key).setIgnoreValue(true);
      }
      TxnRequest nested =
          TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(rewrite)).build();
      var _ = kv.txn(nested);

      assertThatThrownBy(() -> kv.txn(nested)).hasMessageContaining("database space exceeded");

      StatusResponse status =
          MaintenanceGrpc.newBlockingStub(served.channel())
              .status(StatusRequest.getDefaultInstance());
      assertThat(status.getDbSize()).isLessThan(QUOTA_BYTES);
      assertThat(served.get("/health")).contains("ALARM NOSPACE");
    }
  }

  @Test
  @Tag("slow")
  void quotaExceeded_historyCompacted_writesResumeWithoutADisarm() throws Exception {
    try (RunningMember served =
        new RunningMember(
            directory,
            builder -> builder.set("quota-backend-bytes", String.valueOf(QUOTA_BYTES)))) {
      KVBlockingStub kv = KVGrpc.newBlockingStub(served.channel());
      int puts = putUntilRejected(kv);
      assertThat(served.get("/health")).contains("ALARM NOSPACE");

      var _ = kv.compact(CompactionRequest.newBuilder().setRevision(puts).build());

      await().atMost(Duration.ofSeconds(45)).until(() -> !served.get("/health").contains("ALARM"));
      assertThat(kv.put(PUT).getHeader().getRevision()).isEqualTo(puts + 2);
    }
  }

  /// Puts the same key until a put is rejected, and returns the number of successful puts.
  private static int putUntilRejected(KVBlockingStub kv) {
    int puts = 0;
    while (true) {
      try {
        var _ = kv.put(PUT);
        puts++;
      } catch (StatusRuntimeException refused) {
        assertThat(refused).hasMessageContaining("mvcc: database space exceeded");
        return puts;
      }
    }
  }
}
