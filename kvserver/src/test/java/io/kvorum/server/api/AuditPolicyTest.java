package io.kvorum.server.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.LeasesRequest;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.ValueOptions;
import java.util.List;
import org.junit.jupiter.api.Test;

class AuditPolicyTest {
  @Test
  void adminRead_masksSecrets_isRecordedOnlyIfDenied() {
    assertThat(
            List.<Message>of(
                ListRequest.getDefaultInstance(),
                LeasesRequest.getDefaultInstance(),
                LocksRequest.getDefaultInstance(),
                ShowRequest.getDefaultInstance(),
                SearchRequest.getDefaultInstance(),
                HistoryRequest.getDefaultInstance(),
                DiffRequest.getDefaultInstance()))
        .map(AuditPolicyTest::policy)
        .containsOnly(AuditPolicy.IF_DENIED);
  }

  @Test
  void adminRead_revealsSecrets_isAlwaysRecorded() {
    ValueOptions reveal = ValueOptions.newBuilder().setRevealSecrets(true).build();

    assertThat(
            List.<Message>of(
                ShowRequest.newBuilder().setValues(reveal).build(),
                SearchRequest.newBuilder().setRevealSecrets(true).build(),
                HistoryRequest.newBuilder().setValues(reveal).build(),
                DiffRequest.newBuilder().setValues(reveal).build()))
        .map(AuditPolicyTest::policy)
        .containsOnly(AuditPolicy.ALWAYS);
  }

  private static AuditPolicy policy(Message request) {
    String method = request.getDescriptorForType().getName().replace("Request", "");
    return AuditPolicy.of("kvorum.v1.Admin/" + method, request);
  }
}
