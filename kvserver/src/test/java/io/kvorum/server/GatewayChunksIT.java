package io.kvorum.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.JsonFormat;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Reads watch streams as OpenStack's etcd3gw does, which parses each HTTP/1 chunk as one message.
@Tag("slow")
class GatewayChunksIT {
  private static final String RESULT = "{\"result\":";

  @TempDir private Path directory;
  private RunningMember member;
  private KVBlockingStub kv;
  private Socket socket;
  private InputStream in;

  @BeforeEach
  void start() throws Exception {
    member = new RunningMember(directory, builder -> builder.set("max-txn-ops", "1000"));
    kv = KVGrpc.newBlockingStub(member.channel());
    socket = member.connect();
    socket.setSoTimeout(60_000);
    in = new BufferedInputStream(socket.getInputStream());
  }

  @AfterEach
  void stop() throws IOException {
    socket.close();
    member.close();
  }

  @Test
  void stream_opened_disablesProxyBuffering() throws Exception {
    assertThat(watch("")).contains("x-accel-buffering: no");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3_000, 50_000, 1_400_000})
  void value_watched_arrivesInOneChunk(int bytes) throws Exception {
    var _ = watch("");

    for (int i = 0; i < 2; i++) {
      var _ = kv.put(put(i, bytes).build());

      assertThat(nextMessage().getEvents(0).getKv().getValue().size()).isEqualTo(bytes);
    }
  }

  @Test
  void history_watched_arrivesInOneChunkPerMessage() throws Exception {
    for (int i = 0; i < 100; i++) {
      var _ = kv.put(put(i, 1_000).build());
    }

    var _ = watch(",\"start_revision\":1");

    assertThat(readEvents(100)).isEqualTo(100);
  }

  /// These events are streamed from the store, so the size of their JSON is not known in advance.
  @ParameterizedTest
  @CsvSource({"10, 1, 1000000, false", "10, 1, 1000000, true", "25, 1000, 200, false"})
  void largeRevision_watched_arrivesInOneChunkPerMessage(
      int txns, int keysPerTxn, int valueBytes, boolean fragment) throws Exception {
    long lease = Long.MAX_VALUE; // has the most digits
    var _ =
        LeaseGrpc.newBlockingStub(member.channel())
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(9_000).build());
    for (int i = 0; i < txns; i++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int j = 0; j < keysPerTxn; j++) {
        PutRequest.Builder put = put(i * keysPerTxn + j, valueBytes).setLease(lease);
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
      }
      var _ = kv.txn(txn.build());
    }
    var _ = watch(",\"prev_kv\":true,\"fragment\":" + fragment);

    var _ =
        kv.deleteRange(
            DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("a"))
                .setRangeEnd(ByteString.copyFromUtf8("b"))
                .build());
    var _ = kv.put(put(0, 7).build());

    assertThat(readEvents(txns * keysPerTxn + 1)).isEqualTo(txns * keysPerTxn + 1);
  }

  private static PutRequest.Builder put(int key, int valueBytes) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("a" + key))
        .setValue(ByteString.copyFrom(new byte[valueBytes]));
  }

  /// Watches the keys that start with `a`, and returns the response headers.
  private List<String> watch(String options) throws IOException {
    String body = "{\"create_request\":{\"key\":\"YQ==\",\"range_end\":\"Yg==\"" + options + "}}";
    String head = "POST /v3/watch HTTP/1.1\r\nHost: h\r\nContent-Length: " + body.length();
    socket.getOutputStream().write((head + "\r\n\r\n" + body).getBytes(US_ASCII));
    List<String> headers = new ArrayList<>();
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      headers.add(line);
    }
    assertThat(nextMessage().getCreated()).isTrue();
    return headers;
  }

  private int readEvents(int atLeast) throws IOException {
    int events = 0;
    while (events < atLeast) {
      events += nextMessage().getEventsCount();
    }
    return events;
  }

  private WatchResponse nextMessage() throws IOException {
    String chunk = new String(in.readNBytes(Integer.parseInt(readLine(), 16)), US_ASCII);
    assertThat(readLine()).isEmpty();
    assertThat(chunk.indexOf('\n')).as("newline position").isEqualTo(chunk.length() - 1);
    WatchResponse.Builder message = WatchResponse.newBuilder();
    JsonFormat.parser().merge(chunk.substring(RESULT.length(), chunk.lastIndexOf('}')), message);
    return message.build();
  }

  private String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      assertThat(next).as("the stream is open").isNotNegative();
      line.append((char) next);
    }
    return line.toString().strip();
  }
}
