package io.kvorum.server;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.grpc.Compressor;
import io.grpc.CompressorRegistry;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.PutRequest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a member's admission control from the client's point of view.
class ClientAdmissionIT {
  private static final PutRequest LARGE_PUT =
      PutRequest.newBuilder()
          .setKey(copyFromUtf8("large"))
          .setValue(ByteString.copyFrom(new byte[1 << 20]))
          .build();

  @TempDir private Path directory;
  private RunningMember runningMember;

  @BeforeEach
  void start() throws Exception {
    runningMember = new RunningMember(directory, builder -> builder.set("bcrypt-cost", "4"));
  }

  @AfterEach
  void stop() {
    runningMember.close();
  }

  @Test
  void compressedStream_inflatedOnPool_preservesOrderAndHalfClose() throws Exception {
    var stream =
        LeaseGrpc.newBlockingV2Stub(runningMember.channel())
            .withCompression("gzip")
            .leaseKeepAlive();
    List<Long> ids = LongStream.rangeClosed(1, 600).boxed().toList();

    for (long id : ids) {
      var _ = stream.write(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    }
    stream.halfClose();

    List<Long> responses = new ArrayList<>();
    while (stream.hasNext()) {
      responses.add(stream.read().getID());
    }
    assertThat(responses).isEqualTo(ids);
  }

  @Test
  void manyKindsOfRequests_allCompleted_leaveNothingCharged() throws Exception {
    var kv = KVGrpc.newBlockingStub(runningMember.channel());
    var _ = kv.put(LARGE_PUT);
    double idleBytes = metric("kvorum_client_memory_bytes");

    for (int i = 0; i < 100; i++) {
      var _ =
          (i % 2 == 0 ? kv : kv.withCompression("gzip"))
              .put(LARGE_PUT.toBuilder().setPrevKv(true).build());
      var _ = runningMember.get("/health");
    }

    while (metric("kvorum_client_memory_bytes") > idleBytes + 50_000) {
      Thread.onSpinWait();
    }
    assertThat(metric("kvorum_client_refusals_total{reason=\"memory\"}")).isZero();
  }

  @Test
  void authEnabled_putWithoutCredentials_neverEntersTheLog() throws Exception {
    var auth = AuthGrpc.newBlockingStub(runningMember.channel());
    var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("x").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());

    Throwable denial =
        catchThrowable(() -> KVGrpc.newBlockingStub(runningMember.channel()).put(LARGE_PUT));

    assertThat(Status.fromThrowable(denial).getDescription())
        .isEqualTo("etcdserver: user name is empty");
    assertThat(metric("etcd_disk_wal_write_bytes_total")).isLessThan(1 << 20);
  }

  @Test
  void manyEmptyGzipMembers_sent_failOnlyTheirCall() throws Exception {
    ByteArrayOutputStream empty = new ByteArrayOutputStream();
    new GZIPOutputStream(empty).close();
    Compressor hostile =
        new Compressor() {
          @Override
          public String getMessageEncoding() {
            return "gzip";
          }

          @Override
          public OutputStream compress(OutputStream out) throws IOException {
            for (int i = 0; i < 90_000; i++) {
              empty.writeTo(out);
            }
            return new GZIPOutputStream(out);
          }
        };
    CompressorRegistry compressors = CompressorRegistry.newEmptyInstance();
    compressors.register(hostile);
    ManagedChannel channel =
        Grpc.newChannelBuilder(
                runningMember.channel().authority(), InsecureChannelCredentials.create())
            .compressorRegistry(compressors)
            .build();
    var kv = KVGrpc.newBlockingStub(channel).withDeadlineAfter(Duration.ofSeconds(30));
    try {
      Throwable failure = catchThrowable(() -> kv.withCompression("gzip").put(LARGE_PUT));

      assertThat(failure).hasMessage("INTERNAL: grpc: failed to read the request");
      assertThat(kv.put(LARGE_PUT).getHeader().getRevision()).isEqualTo(2);
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void largeReflectionRequest_sent_isRejected() throws Exception {
    var stream =
        ServerReflectionGrpc.newBlockingV2Stub(runningMember.channel()).serverReflectionInfo();

    var _ =
        stream.write(
            ServerReflectionRequest.newBuilder()
                .setHost("h".repeat(20_000))
                .setListServices("")
                .build());

    assertThat(catchThrowable(stream::read))
        .hasMessageStartingWith("RESOURCE_EXHAUSTED: grpc: received message larger than max");
  }

  @Test
  void manyConcurrentScrapes_allGetMetrics() throws Exception {
    Callable<String> scrape = () -> runningMember.get("/metrics");

    try (ExecutorService scrapers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<String> response : scrapers.invokeAll(Collections.nCopies(100, scrape))) {
        assertThat(response.get()).contains("etcd_server_has_leader");
      }
    }
  }

  private double metric(String name) throws Exception {
    return runningMember
        .get("/metrics")
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
        .findFirst()
        .orElseThrow();
  }
}
