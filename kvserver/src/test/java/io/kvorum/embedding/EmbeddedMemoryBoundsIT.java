package io.kvorum.embedding;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.SettingValues;
import java.io.BufferedReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The memory bounds must hold without the JVM flags and system properties of `kvorum server`.
@Tag("full")
class EmbeddedMemoryBoundsIT {
  private static final int VALUES = 12;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[1 << 20]);
  private static final int SLOW_CONSUMERS = 16;

  @TempDir private Path directory;
  private final List<ManagedChannel> channels = new ArrayList<>();

  /// The responses add up to more than the JVM's heap, and more than its direct memory.
  @Test
  void smallJvm_slowConsumersRequestMoreThanItsMemory_keepsServing() throws Exception {
    Path log = directory.resolve("log");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx160m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Application.class.getName(),
                directory.resolve("data").toString())
            .redirectError(log.toFile())
            .start();
    try (BufferedReader output = process.inputReader()) {
      String endpoint =
          output.lines().filter(line -> line.startsWith("127.0.0.1:")).findFirst().orElseThrow();
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(connect(endpoint));
      for (int i = 0; i < VALUES; i++) {
        kv.put(PutRequest.newBuilder().setKey(key("k" + i)).setValue(VALUE).build());
      }

      CountDownLatch handled = new CountDownLatch(SLOW_CONSUMERS);
      for (int i = 0; i < SLOW_CONSUMERS; i++) {
        requestEverythingWithoutReading(connect(endpoint), handled);
      }
      handled.await();

      kv.put(PutRequest.newBuilder().setKey(key("after")).build());
      process.getOutputStream().close();
      assertThat(String.join("\n", output.lines().toList()) + Files.readString(log))
          .doesNotContainPattern("OutOf(Direct)?MemoryError");
      assertThat(process.waitFor()).isZero();
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
      process.destroyForcibly();
    }
  }

  private ManagedChannel connect(String endpoint) {
    channels.add(
        Grpc.newChannelBuilder(endpoint, InsecureChannelCredentials.create())
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build());
    return channels.getLast();
  }

  private static ByteString key(String key) {
    return ByteString.copyFromUtf8(key);
  }

  /// Counts down `handled` once the server has started its response or rejected the call.
  private static void requestEverythingWithoutReading(
      ManagedChannel channel, CountDownLatch handled) {
    ClientCall<RangeRequest, RangeResponse> call =
        channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          private boolean hasHeaders;

          @Override
          public void onHeaders(Metadata headers) {
            hasHeaders = true;
            handled.countDown();
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (!hasHeaders) {
              handled.countDown();
            }
          }
        },
        new Metadata());
    call.sendMessage(RangeRequest.newBuilder().setKey(key("k")).setRangeEnd(key("l")).build());
    call.halfClose();
  }

  /// Embeds a server with default settings until standard input is closed.
  static final class Application {
    private Application() {}

    public static void main(String[] arguments) throws Exception {
      KvorumServer.Builder builder =
          KvorumServer.builder().dataDir(Path.of(arguments[0])).ephemeralPorts();
      assertThat(MemberConfig.directMemoryBytes(new SettingValues()))
          .isLessThan(Runtime.getRuntime().maxMemory());
      try (KvorumServer server = builder.start()) {
        System.out.println(server.endpoint().getAuthority());
        System.in.readAllBytes();
      }
    }
  }
}
