package io.kvorum.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.LeasesRequest;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.ValueOptions;
import io.kvorum.server.rpc.AuditPolicy;
import io.kvorum.server.rpc.RpcTable;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdminRpcsTest {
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
        .map(AdminRpcsTest::policy)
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
        .map(AdminRpcsTest::policy)
        .containsOnly(AuditPolicy.ALWAYS);
  }

  @Test
  void requestsWithSecrets_described_omitThem() {
    List<Message> requests =
        List.of(
            DoctorRequest.newBuilder().setName("n").setPassword("s3cret").build(),
            SearchRequest.newBuilder().setPattern("s3cret").build());

    assertThat(requests)
        .map(request -> row(request).details().apply(request).toString())
        .noneMatch(details -> details.contains("s3cret"));
  }

  private static AuditPolicy policy(Message request) {
    return AuditPolicy.of(row(request), request);
  }

  private static RpcTable.Row row(Message request) {
    String method = request.getDescriptorForType().getName().replace("Request", "");
    return new RpcTable(List.of(AdminRpcs.rows())).row("kvorum.v1.Admin/" + method);
  }
}
