package io.kvorum.server.transport.grpc;

import static io.kvorum.server.transport.net.RawHttp2.DATA;
import static io.kvorum.server.transport.net.RawHttp2.PING;
import static io.kvorum.server.transport.net.RawHttp2.RST_STREAM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.admission.Refusals;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.PortLimits;
import io.kvorum.server.transport.net.RawHttp2;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import io.kvorum.server.transport.net.TestPort;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Checks the HTTP/2 frames of calls that end early, where grpc-java's differ from etcd's.
class EarlyEndIT {
  private static final HttpExchange.Handler OK =
      exchange -> exchange.send(SimpleHttpResponse.text(200, "ok\n"));
  private static final String PUT = "/etcdserverpb.KV/Put";
  private static final String WATCH = "/etcdserverpb.Watch/Watch";
  private static final String GRPC = "application/grpc";
  private static final byte[] EMPTY_MESSAGE = new byte[5];
  private static final byte[] CANCEL = ByteBuffer.allocate(4).putInt(8).array();

  @Test
  void requestIsTooLarge_clientIsStillSending_getsTheStatusAndThenAResetWithoutError()
      throws Exception {
    try (TestPort port = new TestPort(TestPort.LIMITS, OK);
        RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.request(1, "POST", PUT, GRPC, 0);

      client.send(DATA, 0, 1, ByteBuffer.allocate(100).put((byte) 0).putInt(6_000_000).array());

      assertThat(client.readResponse(1).trailers().getInt("grpc-status")).isEqualTo(8);
      RawHttp2.Frame reset = client.readUntil(RST_STREAM);
      assertThat(reset.stream()).isOne();
      assertThat(reset.payload().asReadOnlyByteBuffer().getInt()).isZero();
    }
  }

  @Test
  void handlerEndsTheCall_clientIsStillSending_getsTheStatusAndThenAResetWithoutError()
      throws Exception {
    try (TestPort port = new TestPort(TestPort.LIMITS, OK);
        RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.request(1, "POST", "/etcdserverpb.KV/Unknown", GRPC, 0);

      assertThat(client.readResponse(1).trailers().getInt("grpc-status")).isEqualTo(12);
      assertThat(client.readUntil(RST_STREAM).payload().asReadOnlyByteBuffer().getInt()).isZero();
    }
  }

  @Test
  void watcherStopsAnsweringPings_timeoutPasses_connectionIsClosedWithoutCancelingTheWatch()
      throws Exception {
    PortLimits.KeepAlive everySecond =
        new PortLimits.KeepAlive(Duration.ZERO, Duration.ofSeconds(1), Duration.ofSeconds(3));
    try (TestPort port = new TestPort(TestPort.withKeepAlive(everySecond), OK);
        RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.request(1, "POST", WATCH, GRPC, 0);
      RawHttp2.Frame first = client.readUntil(PING);
      client.acknowledge(first);
      assertThat(client.readUntil(PING).payload()).isEqualTo(first.payload());

      assertThatThrownBy(() -> client.readUntil(RST_STREAM)).isInstanceOf(EOFException.class);
    }
  }

  /// That is how etcd's `KeepAliveOnce` ends its calls.
  @Test
  void streamsAreResetAfterTheirResponse_moreThanTheLimitForEarlyResets_areServed()
      throws Exception {
    int batch = 500;
    try (TestPort port = new TestPort(TestPort.LIMITS, OK);
        RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.openWindow(0, 1 << 20);
      for (int first = 0; first <= PortLimits.MAX_EARLY_RESETS + batch; first += batch) {
        for (int call = first; call < first + batch; call++) {
          client.request(2 * call + 1, "POST", WATCH, GRPC, 0);
          client.send(DATA, 0, 2 * call + 1, EMPTY_MESSAGE);
        }
        for (int call = first; call < first + batch; call++) {
          client.send(RST_STREAM, 0, client.readUntil(DATA).stream(), CANCEL);
        }
      }

      assertThat(port.port().ledger().refusals().summaries()).isEmpty();
    }
  }

  @Test
  void streamsAreResetAtOnce_withoutEnd_connectionIsClosedAsAFlood() throws Exception {
    try (TestPort port = new TestPort(TestPort.LIMITS, OK);
        RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      Refusals refusals = port.port().ledger().refusals();

      try {
        for (int stream = 1; refusals.count(Refusals.Reason.FLOOD) == 0; stream += 2) {
          assertThat(stream / 2).isLessThan(PortLimits.MAX_RESETS / 2);
          client.request(stream, "POST", WATCH, GRPC, 0);
          client.send(RST_STREAM, 0, stream, CANCEL);
        }
      } catch (IOException _) {
        // The server has closed the connection.
      }

      assertThat(refusals.count(Refusals.Reason.FLOOD)).isPositive();
      assertThat(client.isClosedByServer()).isTrue();
    }
  }
}
