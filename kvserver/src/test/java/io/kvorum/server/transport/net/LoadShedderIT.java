package io.kvorum.server.transport.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http2.Http2Headers;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Queues calls on a connection by withholding their messages, as flow control does.
@Tag("slow")
class LoadShedderIT {
  private static final String PUT = "/etcdserverpb.KV/Put";
  private static final byte[] EMPTY_MESSAGE = new byte[5];
  private static final int QUEUE_LENGTH = 16;

  /// More than a third of the timeout below.
  private static final long QUEUE_MILLIS = 1_100;

  private static final String TIMEOUT = "3S";

  private TestPort port;
  private RawHttp2 client;
  private int lastStream = -1;

  @BeforeEach
  void open() throws Exception {
    port = new TestPort(TestPort.LIMITS, new HttpEcho());
    client = new RawHttp2(port.address()).sendPreface();
  }

  @AfterEach
  void close() throws Exception {
    client.close();
    port.close();
  }

  private void start(String path, String... headers) throws Exception {
    lastStream += 2;
    client.request(lastStream, "POST", path, "application/grpc", 0, headers);
  }

  private Http2Headers finish(int stream) throws Exception {
    client.send(RawHttp2.DATA, RawHttp2.END_STREAM, stream, EMPTY_MESSAGE);
    return client.readResponse(stream).trailers();
  }

  private Http2Headers call(String path, String... headers) throws Exception {
    start(path, headers);
    return finish(lastStream);
  }

  private static String status(Http2Headers trailers) {
    return String.valueOf(trailers.get("grpc-status"));
  }

  private void queue(int calls) throws Exception {
    for (int i = 0; i < calls; i++) {
      start(PUT);
    }
    assertThat(status(call(PUT))).isEqualTo("0"); // so the server has read the others
    TimeUnit.MILLISECONDS.sleep(QUEUE_MILLIS);
  }

  @Test
  void standingQueue_callWouldTimeOut_isRejectedUntilTheQueueHasDrained() throws Exception {
    queue(QUEUE_LENGTH);

    Http2Headers rejected = call(PUT, "grpc-timeout", TIMEOUT);

    assertThat(status(rejected)).isEqualTo("8");
    assertThat(rejected.get("grpc-message")).hasToString("etcdserver: too many requests");
    assertThat(port.port().budget().rejectionCount()).isOne();
    for (int i = 0; i < QUEUE_LENGTH; i++) {
      assertThat(status(finish(2 * i + 1))).isEqualTo("0");
    }
    assertThat(status(call(PUT, "grpc-timeout", TIMEOUT))).isEqualTo("0");
  }

  @Test
  void shedCall_clientNeverSendsItsMessage_streamIsReset() throws Exception {
    queue(QUEUE_LENGTH);

    start(PUT, "grpc-timeout", TIMEOUT);

    assertThat(status(client.readResponse(lastStream).trailers())).isEqualTo("8");
    RawHttp2.Frame reset = client.readUntil(RawHttp2.RST_STREAM);
    assertThat(reset.stream()).isEqualTo(lastStream);
    assertThat(reset.payload().toByteArray()).containsOnly(0); // NO_ERROR
  }

  @Test
  void standingQueue_patientCallOrOtherService_isNotRejected() throws Exception {
    queue(QUEUE_LENGTH);

    assertThat(status(call(PUT))).isEqualTo("0");
    assertThat(status(call(PUT, "grpc-timeout", "1H"))).isEqualTo("0");
    assertThat(status(call("/grpc.health.v1.Health/Check", "grpc-timeout", TIMEOUT)))
        .isEqualTo("0");
  }

  @Test
  void fewStalledCalls_anotherCall_isNotRejected() throws Exception {
    queue(QUEUE_LENGTH - 1);

    assertThat(status(call(PUT, "grpc-timeout", TIMEOUT))).isEqualTo("0");
  }
}
