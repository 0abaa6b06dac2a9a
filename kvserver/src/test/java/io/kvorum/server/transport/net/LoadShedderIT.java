package io.kvorum.server.transport.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.RunningMember;
import io.netty.handler.codec.http2.Http2Headers;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Queues calls on a connection by withholding their messages, as flow control does.
@Tag("slow")
class LoadShedderIT {
  private static final String PUT = "/etcdserverpb.KV/Put";
  private static final byte[] MESSAGE = {0, 0, 0, 0, 3, 0x0a, 1, 'k'};
  private static final int QUEUE_LENGTH = 16;

  /// More than a third of the timeout below.
  private static final long QUEUE_MILLIS = 2_100;

  private static final String TIMEOUT = "6S";

  private RunningMember member;
  private RawHttp2 client;
  private int lastStream = -1;

  @BeforeEach
  void open(@TempDir Path directory) throws Exception {
    member = new RunningMember(directory);
    client =
        new RawHttp2(new InetSocketAddress("127.0.0.1", member.embedded().clientPort()))
            .sendPreface();
  }

  @AfterEach
  void close() throws Exception {
    client.close();
    member.close();
  }

  private void start(String path, String... headers) throws Exception {
    lastStream += 2;
    client.request(lastStream, "POST", path, "application/grpc", 0, headers);
  }

  private Http2Headers finish(int stream) throws Exception {
    client.send(RawHttp2.DATA, RawHttp2.END_STREAM, stream, MESSAGE);
    return client.readResponse(stream).trailers();
  }

  private String put() throws Exception {
    start(PUT, "grpc-timeout", TIMEOUT);
    return status(finish(lastStream));
  }

  private static String status(Http2Headers trailers) {
    return String.valueOf(trailers.get("grpc-status"));
  }

  private void openCallsAndWait() throws Exception {
    for (int i = 0; i < QUEUE_LENGTH; i++) {
      start(PUT, "grpc-timeout", TIMEOUT);
    }
    assertThat(put()).isEqualTo("0"); // so the server has read the others
    TimeUnit.MILLISECONDS.sleep(QUEUE_MILLIS);
  }

  @Test
  void queuedCalls_messagesArriveLate_areRejectedWithAStatus() throws Exception {
    openCallsAndWait();

    assertThat(status(finish(1))).as("one late message is no queue").isEqualTo("0");
    for (int i = 1; i < QUEUE_LENGTH; i++) {
      assertThat(finish(2 * i + 1).get("grpc-message"))
          .hasToString("etcdserver: too many requests");
    }
    assertThat(put()).isEqualTo("0");
  }

  @Test
  void idleCallsOnASharedConnection_otherCalls_succeed() throws Exception {
    openCallsAndWait();

    for (int i = 0; i < 20; i++) {
      assertThat(put()).isEqualTo("0");
    }
  }
}
