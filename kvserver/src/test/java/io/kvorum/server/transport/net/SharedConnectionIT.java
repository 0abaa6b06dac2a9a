package io.kvorum.server.transport.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.server.KvorumServer;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Acts as a proxy, which forwards the calls of many clients on one connection and does not know
/// their deadlines.
@Tag("slow")
class SharedConnectionIT {
  private static final int BUDGET_BYTES = 16 << 20;

  @TempDir private static Path directory;
  private static KvorumServer server;
  private RawHttp2 proxy;
  private int stream = -1;

  @BeforeAll
  static void startServer() throws Exception {
    server =
        KvorumServer.builder()
            .dataDir(directory)
            .ephemeralPorts()
            .set("kvorum-network-memory-bytes", Integer.toString(BUDGET_BYTES))
            .start();
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  @BeforeEach
  void connect() throws Exception {
    URI url = server.endpoints().getFirst();
    proxy = new RawHttp2(new InetSocketAddress(url.getHost(), url.getPort())).sendPreface();
  }

  @AfterEach
  void disconnect() throws Exception {
    proxy.close();
  }

  @ParameterizedTest
  @CsvSource({"KV/Range, 50m, 4", "KV/Range, 1n, 4", "KV/Range, x, 13"})
  void idleCall_timeoutExpiresOrIsMalformed_endsWithAStatus(
      String method, String timeout, String expected) throws Exception {
    start(method, "grpc-timeout", timeout);

    assertThat(readStatus()).isEqualTo(expected);
    assertThat(put()).isEqualTo("0");
  }

  @Test
  void openWatch_timeoutExpires_endsWithAStatus() throws Exception {
    start("Watch/Watch", "grpc-timeout", "500m");
    send(
        stream,
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.getDefaultInstance())
            .build()
            .toByteArray(),
        0);

    assertThat(readStatus()).isEqualTo("4");
  }

  @Test
  void announcedMessagesExceedTheBudget_neverArrive_otherCallsAreServed() throws Exception {
    for (int i = 0; i < 500; i++) {
      int length = i % 2 == 0 ? 32 << 10 : 1 << 20;
      start("KV/Put");
      proxy.send(RawHttp2.DATA, 0, stream, ByteBuffer.allocate(5).putInt(1, length).array());
    }

    assertThat(put()).isEqualTo("0");
  }

  @Test
  @Tag("full")
  void headersFillTheBudget_messagesNeverArrive_otherCallsAreServed() throws Exception {
    for (int i = 0; i < 700; i++) {
      start("KV/Put", "padding", "x".repeat(8 << 10));
    }

    await()
        .atMost(CallStream.STALL_TIMEOUT.multipliedBy(2))
        .pollInterval(Duration.ofSeconds(1))
        .until(this::put, "0"::equals);
  }

  @Test
  void queuedCalls_messagesArriveLateBehindOthers_areServed() throws Exception {
    openCallsAndWait();

    assertThat(finishPut(1, 10_000)).isEqualTo("0");
    assertThat(finishPut(3, 10_000)).isEqualTo("0");
    assertThat(finishPut(5, 10_000)).isEqualTo("0");
    assertThat(put()).isEqualTo("0");
  }

  /// Lets a third of the calls' timeout pass.
  private void openCallsAndWait() throws Exception {
    for (int i = 0; i < 20; i++) {
      start("KV/Put", "grpc-timeout", "6S");
    }
    start("KV/Put", "grpc-timeout", "2100m");
    assertThat(readStatus()).isEqualTo("4");
  }

  private String finishPut(int call, int valueBytes) throws Exception {
    var put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setValue(ByteString.copyFrom(new byte[valueBytes]));
    send(call, put.build().toByteArray(), RawHttp2.END_STREAM);
    return String.valueOf(proxy.readResponse(call).trailers().get("grpc-status"));
  }

  private void start(String method, String... headers) throws Exception {
    stream += 2;
    proxy.request(stream, "POST", "/etcdserverpb." + method, "application/grpc", 0, headers);
  }

  private void send(int call, byte[] message, int flags) throws Exception {
    ByteBuffer framed = ByteBuffer.allocate(5 + message.length);
    proxy.send(
        RawHttp2.DATA, flags, call, framed.putInt(1, message.length).put(5, message).array());
  }

  private String put() throws Exception {
    start("KV/Put");
    return finishPut(stream, 0);
  }

  private String readStatus() throws Exception {
    return String.valueOf(proxy.readResponse(stream).trailers().get("grpc-status"));
  }
}
