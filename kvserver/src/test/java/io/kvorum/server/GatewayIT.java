package io.kvorum.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.JsonFormat;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.netty.util.internal.PlatformDependent;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the JSON client API on a real member (spec/api.md §6).
class GatewayIT {
  private static final ByteString LARGE = ByteString.copyFrom(new byte[500_000]);

  private static final Pattern MOD_REVISION = Pattern.compile("\"mod_revision\":\"(\\d+)\"");

  @TempDir private Path directory;
  private RunningMember member;
  private KVBlockingStub kv;

  @BeforeEach
  void start() throws Exception {
    member = new RunningMember(directory, builder -> builder.set("max-request-bytes", "8000000"));
    kv = KVGrpc.newBlockingStub(member.channel()).withMaxInboundMessageSize(8_000_000);
  }

  @AfterEach
  void stop() {
    member.close();
  }

  private void put(String key, ByteString value) {
    var _ =
        kv.put(
            PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value).build());
  }

  private static String withoutHeader(String json) {
    return json.replaceAll("\"header\":\\{[^}]*\\},?", "");
  }

  @Test
  void key_writtenAndRead_usesEtcdFormat() throws Exception {
    HttpResponse<String> put = member.post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}");
    HttpResponse<String> range = member.post("/v3beta/kv/range", "{\"key\":\"YQ==\"}");

    assertThat(put.statusCode()).isEqualTo(200);
    assertThat(put.headers().firstValue("content-type")).contains("application/json");
    assertThat(put.body())
        .matches(
            "\\{\"header\":\\{\"cluster_id\":\"\\d+\",\"member_id\":\"\\d+\",\"revision\":\"2\","
                + "\"raft_term\":\"\\d+\",\"leader_id\":\"\\d+\"}}");
    assertThat(withoutHeader(range.body()))
        .isEqualTo(
            "{\"kvs\":[{\"key\":\"YQ==\",\"create_revision\":\"2\",\"mod_revision\":\"2\","
                + "\"version\":\"1\",\"value\":\"Yg==\"}],\"count\":\"1\"}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '#',
      value = {
        "/v3/kv/put|{}|400|{\"code\":3,\"message\":\"etcdserver: key is not provided\"}",
        "/v3/lease/revoke|{\"ID\":7}|404"
            + "|{\"code\":5,\"message\":\"etcdserver: requested lease not found\"}",
        "/v3/kv/range|{\"key\":\"YQ==\",\"revision\":9}|400"
            + "|{\"code\":11,\"message\":\"etcdserver: mvcc: required revision is a future"
            + " revision\"}",
        "/v3/kv/range|{\"key\":\"YQ==\"|400|{\"code\":3,\"message\":\"unexpected end of JSON\"}",
        "/v3/kv/range|[]|400|{\"code\":3,\"message\":\"expected a JSON object\"}",
        "/v3/kv/nothing|{}|404|{\"code\":5,\"message\":\"Not Found\"}",
        "/v3/watch|[]|400|{\"error\":{\"code\":3,\"message\":\"expected a JSON object\"}}\\n",
        "/v3/auth/status|##|200|{}",
        "/v3/auth/status|{} and more|200|{}",
      })
  void request_completed_hasMatchingHttpStatus(
      String path, String json, int status, String expected) throws Exception {
    HttpResponse<String> response = member.post(path, json);

    assertThat(response.statusCode()).isEqualTo(status);
    assertThat(withoutHeader(response.body()).replaceAll("\"authRevision\":\"1\"", ""))
        .isEqualTo(expected.replace("\\n", "\n"));
  }

  @Test
  void get_sent_isNotAllowed() throws Exception {
    assertThat(member.get("/v3/kv/range"))
        .isEqualTo("{\"code\":12,\"message\":\"Method Not Allowed\"}");
  }

  @Test
  void blockedCall_withTimeout_failsOnTime() throws Exception {
    HttpResponse<String> response = member.post("/v3/watch", "{}", "Grpc-Timeout", "20m");

    assertThat(response.statusCode()).isEqualTo(504);
    assertThat(response.body())
        .isEqualTo("{\"error\":{\"code\":4,\"message\":\"context deadline exceeded\"}}\n");
    assertThat(member.post("/v3/watch", "{}", "Grpc-Timeout", "soon").body())
        .isEqualTo("{\"code\":3,\"message\":\"invalid grpc-timeout: soon\"}");
  }

  /// An error after the first response is sent as the last line.
  @Test
  void keepAlives_sentInOneBody_getOneResponseLineEach() throws Exception {
    assertThat(member.post("/v3/lease/keepalive", "{\"ID\":7}\n{\"ID\":\"8\"}").body().lines())
        .extracting(GatewayIT::withoutHeader)
        .containsExactly("{\"result\":{\"ID\":\"7\"}}", "{\"result\":{\"ID\":\"8\"}}");
  }

  @Test
  void largeRange_viaJson_matchesGrpc() throws Exception {
    for (int i = 0; i < 50; i++) {
      put("key" + i, ByteString.copyFrom(new byte[100_000]));
    }
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .build();

    RangeResponse.Builder response = RangeResponse.newBuilder();
    JsonFormat.parser()
        .merge(member.post("/v3/kv/range", JsonFormat.printer().print(all)).body(), response);

    assertThat(response.build()).isEqualTo(kv.range(all));
    assertThat(response.getKvsCount()).isEqualTo(50);
  }

  /// Watches the prefix `a` from the first revision. Returns the lines after the created response.
  private static BufferedReader watch(Socket socket) throws IOException {
    String create =
        "{\"create_request\":{\"key\":\"YQ==\",\"range_end\":\"Yg==\",\"start_revision\":2}}";
    socket
        .getOutputStream()
        .write(
            "POST /v3/watch HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(create.length(), create)
                .getBytes(ISO_8859_1));
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
    while (!Objects.requireNonNull(lines.readLine()).contains("\"created\":true")) {
      // skip the response headers
    }
    return lines;
  }

  private static List<String> revisionsIn(@Nullable String line) {
    return MOD_REVISION
        .matcher(Objects.requireNonNull(line))
        .results()
        .map(revision -> revision.group(1))
        .toList();
  }

  /// Unread events stay in the store instead of being buffered in memory.
  @Test
  void stalledWatcher_usesNoMemoryAndGetsAllEvents() throws Exception {
    int events = 50;
    long before = PlatformDependent.usedDirectMemory();
    try (Socket socket = member.connect()) {
      BufferedReader lines = watch(socket);

      for (int i = 0; i < events; i++) {
        put("a", LARGE);
      }
      assertThat(PlatformDependent.usedDirectMemory() - before)
          .isLessThan((long) events * LARGE.size() / 2);

      List<String> revisions = new ArrayList<>();
      while (revisions.size() < events) {
        revisions.addAll(revisionsIn(lines.readLine()));
      }
      assertThat(revisions).startsWith("2", "3").endsWith("50", "51").hasSize(events);
    }
  }

  /// The member never holds all events of such a revision in memory (decision 9).
  @Test
  void watcher_onLargeRevision_getsAllEventsInOneLine() throws Exception {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 12; i++) {
      PutRequest put =
          PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a" + i)).setValue(LARGE).build();
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
    }
    var _ = kv.txn(txn.build());
    put("a", ByteString.EMPTY);

    try (Socket socket = member.connect()) {
      BufferedReader lines = watch(socket);

      assertThat(revisionsIn(lines.readLine())).hasSize(12).containsOnly("2");
      assertThat(revisionsIn(lines.readLine())).containsExactly("3");
    }
  }
}
