package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs grpcurl without proto files, so it discovers the API through server reflection.
@Tag("full")
@KvorumTest
class GrpcurlIT {
  @TempDir static Path directory;
  private static ExternalProgram grpcurl;
  private static String endpoint;

  @BeforeAll
  static void start(TestCluster kvorum) throws Exception {
    grpcurl =
        ExternalProgram.required(
            "grpcurl", "go install github.com/fullstorydev/grpcurl/cmd/grpcurl", directory);
    endpoint = kvorum.endpoints().getFirst().getAuthority();
  }

  private static String call(String method, String message) throws Exception {
    return grpcurl.runChecked("-plaintext", "-d", message, endpoint, method);
  }

  @Test
  void services_listedByReflection_matchServedServices() throws Exception {
    assertThat(grpcurl.runChecked("-plaintext", endpoint, "list").lines())
        .containsExactlyInAnyOrder(
            "etcdserverpb.Auth",
            "etcdserverpb.Cluster",
            "etcdserverpb.KV",
            "etcdserverpb.Lease",
            "etcdserverpb.Maintenance",
            "etcdserverpb.Watch",
            "grpc.health.v1.Health",
            "grpc.reflection.v1.ServerReflection",
            "grpc.reflection.v1alpha.ServerReflection",
            "kvorum.v1.Admin",
            "kvorum.v1.Membership",
            "kvorum.v1.Standby",
            "v3electionpb.Election",
            "v3lockpb.Lock");
  }

  @Test
  void message_describedByReflection_showsItsFields() throws Exception {
    assertThat(grpcurl.runChecked("-plaintext", endpoint, "describe", "etcdserverpb.RangeRequest"))
        .contains("bytes range_end = 2", "int64 max_create_revision = 13");
  }

  @Test
  void putThenRange_asJson_returnsKeyValue() throws Exception {
    call("etcdserverpb.KV/Put", "{\"key\":\"Zm9v\",\"value\":\"YmFy\"}");

    assertThat(call("etcdserverpb.KV/Range", "{\"key\":\"Zm9v\"}"))
        .contains("\"value\": \"YmFy\"", "\"count\": \"1\"");
    assertThat(call("grpc.health.v1.Health/Check", "{}")).contains("SERVING");
  }

  @Test
  void watch_fromPastRevision_streamsEvent(TestCluster kvorum) throws Exception {
    long start = kvorum.compact();
    call("etcdserverpb.KV/Put", "{\"key\":\"Zm9v\",\"value\":\"YmFy\"}");
    Process watch =
        grpcurl.startReadable(
            List.of(
                "-plaintext",
                "-d",
                "{\"create_request\":{\"key\":\"Zm9v\",\"start_revision\":%d}}".formatted(start),
                endpoint,
                "etcdserverpb.Watch/Watch"));

    List<String> lines = new ArrayList<>();
    try (var reader = watch.inputReader()) {
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        lines.add(line.strip());
        if (line.contains("\"value\"")) {
          break;
        }
      }
    } finally {
      watch.destroyForcibly();
    }
    assertThat(lines).contains("\"created\": true").contains("\"value\": \"YmFy\"");
  }

  @Test
  void failedCall_showsCodeAndMessage() throws Exception {
    ExternalProgram.Outcome outcome =
        grpcurl.run("-plaintext", "-d", "{}", endpoint, "etcdserverpb.Auth/AuthEnable");

    assertThat(outcome.output())
        .contains("Code: FailedPrecondition", "Message: etcdserver: root user does not exist");
  }
}
