package io.kvorum.e2e.badinput;

import static io.kvorum.e2e.Polling.await;
import static io.kvorum.e2e.badinput.RawHttp2.END_HEADERS;
import static io.kvorum.e2e.badinput.RawHttp2.END_STREAM;
import static io.kvorum.e2e.badinput.RawHttp2.frame;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.badinput.RawHttp2.FrameType;
import io.kvorum.e2e.badinput.RawHttp2.Header;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the HTTP/2 frames with which Kvorum and etcd end a call early. Clients and proxies act
/// on these: whether there are trailers, whether a reset follows, and its code.
@Tag("full")
class EarlyEndParityIT {
  private static final String PUT = "etcdserverpb.KV/Put";
  private static final String RANGE_STREAM = "etcdserverpb.KV/RangeStream";
  private static final String WATCH = "etcdserverpb.Watch/Watch";
  private static final String KEEP_ALIVE = "etcdserverpb.Lease/LeaseKeepAlive";
  private static final String UNKNOWN = "etcdserverpb.KV/Unknown";
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /// How long to wait for frames that should not come.
  private static final Duration SILENCE = Duration.ofSeconds(1);

  @TempDir private Path directory;

  /// The start of a call, and the frames that end it.
  ///
  /// @param expected a regular expression
  private record Case(String name, String expected, List<byte[]> frames) {
    Case(String name, String expected, byte[]... frames) {
      this(name, expected, List.of(frames));
    }
  }

  private static List<Case> cases() {
    byte[] tooLarge = ByteBuffer.allocate(100).put((byte) 0).putInt(6_000_000).array();
    byte[] malformed = {0, 0, 0, 0, 1, -1};
    byte[] put = message(PutRequest.newBuilder().setKey(KEY).build());
    byte[] emptyKey = message(PutRequest.getDefaultInstance());
    byte[] future = message(RangeRequest.newBuilder().setKey(KEY).setRevision(1 << 20).build());
    byte[] keepAlive = message(LeaseKeepAliveRequest.newBuilder().setID(1).build());
    String stop = "trailers, reset 0";
    String expired = "reset 8|" + stop; // in etcd, a timer races with the handler
    return List.of(
        new Case("success", "message, trailers", headers(PUT), last(put)),
        new Case("invalid request", "trailers", headers(PUT), last(emptyKey)),
        new Case("no request", "trailers", headers(PUT), last(new byte[0])),
        new Case("failed stream", "trailers", headers(RANGE_STREAM), last(future)),
        new Case("too large", stop, headers(PUT), data(tooLarge)),
        new Case("too large on a stream", stop, headers(WATCH), data(tooLarge)),
        new Case("malformed on a stream", stop, headers(WATCH), data(malformed)),
        new Case("unknown method", stop, headers(UNKNOWN)),
        new Case("unknown encoding", stop, headers(PUT, new Header("grpc-encoding", "none"))),
        new Case("malformed deadline", stop, headers(WATCH, new Header("grpc-timeout", "soon"))),
        new Case("deadline of a stream", expired, headers(WATCH, timeout())),
        new Case("deadline of a request", expired, headers(PUT, timeout())),
        new Case("half-closed", "message, trailers", headers(KEEP_ALIVE), last(keepAlive)),
        new Case("silent client", "closed", headers(WATCH)));
  }

  @Test
  void callsThatEndEarly_sentToBoth_getTheSameFrames() throws Exception {
    OptionalProgram.ETCD.require();
    List<String> differences = new ArrayList<>();

    for (ServerKind kind : List.of(ServerKind.ETCD, ServerKind.KVORUM)) {
      try (ServerProcess server =
          ServerProcess.start(
              kind.command(),
              Files.createDirectory(directory.resolve(kind.name())),
              "--grpc-keepalive-interval=3s",
              "--grpc-keepalive-timeout=3s")) {
        for (Case call : cases()) {
          String frames = run(server.clientPort(), call);
          if (!frames.matches(call.expected())) {
            differences.add("%s, %s: %s".formatted(kind, call.name(), frames));
          }
        }
      }
    }

    assertThat(differences).isEmpty();
  }

  /// etcd does not answer in this state, so its clients use the other members. A refused stream has
  /// the same effect: gRPC retries it, which etcd's client would not do after a status.
  @Test
  void memberRestartedWithoutItsPeers_rangeStream_isRefused() throws Exception {
    try (Cluster cluster = Cluster.start(directory)) {
      ClusterMember member = cluster.member(0);
      cluster.members().forEach(ClusterMember::kill);
      member.start();
      await("that the member accepts calls")
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .until(() -> member.status().getLeader() == 0);
      byte[] request = message(RangeRequest.newBuilder().setKey(KEY).build());

      for (String requiresLeader : List.of("true", "false")) {
        byte[] headers = headers(RANGE_STREAM, new Header("hasleader", requiresLeader));
        assertThat(run(member.clientPort(), new Case("", "reset 7", headers, last(request))))
            .isEqualTo("reset 7");
      }
    }
  }

  /// Returns the frames of the call, up to a reset or the end of the connection.
  private static String run(int port, Case call) throws IOException {
    StringJoiner frames = new StringJoiner(", ");
    try (RawHttp2 connection = RawHttp2.connectWithPreface(port, RawHttp2.MAX_WINDOW)) {
      var _ = connection.next(0, TIMEOUT); // etcd takes the first frames to detect the protocol
      connection.write(frame(FrameType.SETTINGS, 1, 0, new byte[0]));
      for (byte[] frame : call.frames()) {
        connection.write(frame);
      }
      while (true) {
        RawHttp2.Frame frame =
            connection.next(1, frames.toString().matches(call.expected()) ? SILENCE : TIMEOUT);
        if (frame.type() == FrameType.RST_STREAM) {
          frames.add("reset " + frame.payload().asReadOnlyByteBuffer().getInt());
          return frames.toString();
        } else if (frame.type() == FrameType.HEADERS && (frame.flags() & END_STREAM) != 0) {
          frames.add("trailers");
        } else if (frame.type() == FrameType.DATA) {
          frames.add("message");
        }
      }
    } catch (SocketTimeoutException _) {
      return frames.toString();
    } catch (EOFException | SocketException _) {
      frames.add("closed");
      return frames.toString();
    }
  }

  private static Header timeout() {
    return new Header("grpc-timeout", "200m");
  }

  private static byte[] headers(String method, Header... more) {
    byte[] block =
        ByteString.copyFrom(RawHttp2.grpcHeaders(method))
            .concat(ByteString.copyFrom(RawHttp2.headers(Stream.of(more).toList())))
            .toByteArray();
    return frame(FrameType.HEADERS, END_HEADERS, 1, block);
  }

  private static byte[] message(MessageLite message) {
    int length = message.getSerializedSize();
    return ByteBuffer.allocate(5 + length)
        .put((byte) 0)
        .putInt(length)
        .put(message.toByteArray())
        .array();
  }

  private static byte[] data(byte[] bytes) {
    return frame(FrameType.DATA, 0, 1, bytes);
  }

  private static byte[] last(byte[] bytes) {
    return frame(FrameType.DATA, END_STREAM, 1, bytes);
  }
}
