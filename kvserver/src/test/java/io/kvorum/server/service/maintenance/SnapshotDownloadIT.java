package io.kvorum.server.service.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests snapshot downloads (spec/snapshot-file.md §1). All calls share one connection, so the
/// server sees them in order.
@Tag("slow")
class SnapshotDownloadIT {
  private static final int DIGEST_BYTES = 32;

  @TempDir Path directory;
  private ApiServerFixture fixture;

  /// Stores more data than the server and the connection can buffer for a stalled client.
  @BeforeEach
  void setUp() throws Exception {
    fixture = ApiServerFixture.in(directory.resolve("db"));
    fixture.apply(
        batch -> ClusterState.bootstrap(batch, List.of(Member.newBuilder().setId(17).build())));
    for (int i = 0; i < 24; i++) {
      byte[] value = new byte[1 << 20];
      new Random(i).nextBytes(value);
      fixture.put("k" + i, ByteString.copyFrom(value));
    }
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  /// A client that reads one message and then stalls.
  private final class StalledClient
      implements ClientResponseObserver<SnapshotRequest, SnapshotResponse> {
    private final CompletableFuture<SnapshotResponse> first = new CompletableFuture<>();

    @SuppressWarnings("NullAway.Init") // set in [#beforeStart]
    private ClientCallStreamObserver<SnapshotRequest> call;

    StalledClient() {
      MaintenanceGrpc.newStub(fixture.channel())
          .snapshot(SnapshotRequest.getDefaultInstance(), this);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<SnapshotRequest> stream) {
      call = stream;
      stream.disableAutoRequestWithInitial(1);
    }

    @Override
    public void onNext(SnapshotResponse message) {
      first.complete(message);
    }

    @Override
    public void onError(Throwable error) {
      first.completeExceptionally(error);
    }

    @Override
    public void onCompleted() {}
  }

  private List<SnapshotResponse> download() {
    List<SnapshotResponse> messages = new ArrayList<>();
    MaintenanceGrpc.newBlockingStub(fixture.channel())
        .snapshot(SnapshotRequest.getDefaultInstance())
        .forEachRemaining(messages::add);
    return messages;
  }

  @Test
  void snapshot_downloaded_isFileFollowedByDigest() throws Exception {
    List<SnapshotResponse> messages = download();

    ByteString digest = messages.removeLast().getBlob();
    long rest = messages.stream().mapToLong(message -> message.getBlob().size()).sum();
    MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
    assertThat(rest).isGreaterThan(24 << 20).matches(size -> size % 512 == 0);
    for (SnapshotResponse message : messages) {
      rest -= message.getBlob().size();
      assertThat(message.getBlob().size()).isLessThanOrEqualTo(32 << 10);
      assertThat(message.getRemainingBytes()).isEqualTo(rest);
      sha256.update(message.getBlob().toByteArray());
    }
    assertThat(digest.toByteArray()).hasSize(DIGEST_BYTES).isEqualTo(sha256.digest());
  }

  @Test
  void thirdClient_whileTwoAreDownloading_waitsUntilOneDisconnects() {
    StalledClient one = new StalledClient();
    StalledClient two = new StalledClient();
    var _ = one.first.join();
    var _ = two.first.join();

    StalledClient three = new StalledClient();
    assertThat(three.first)
        .failsWithin(Duration.ofMillis(500))
        .withThrowableOfType(TimeoutException.class);
    one.call.cancel("enough", null);

    assertThat(three.first.join().getBlob()).isNotEmpty();
  }

  /// The other client has waited for longer than the one that receives a heartbeat. It could be
  /// `grpcurl`, or the JSON gateway, whose JSON would lack the field `blob`.
  @Test
  void waitingClients_backupNotStarted_onlyAKnownOneReceivesAMessageWithoutBytes() {
    ByteString digest = download().getLast().getBlob();
    StalledClient one = new StalledClient();
    StalledClient two = new StalledClient();
    var _ = one.first.join();
    var _ = two.first.join();
    StalledClient other = new StalledClient();
    try (RpcClient client = RpcClient.builder(fixture.channel().authority()).build()) {
      CompletableFuture<SnapshotResponse> first = new CompletableFuture<>();
      var last = client.maintenance().withTimeout(Duration.ofMinutes(1)).snapshot(first::complete);

      SnapshotResponse heartbeat = first.orTimeout(30, TimeUnit.SECONDS).join();
      one.call.cancel("enough", null);
      two.call.cancel("enough", null);

      assertThat(other.first.join().getBlob()).isNotEmpty();
      assertThat(heartbeat.getBlob()).isEmpty();
      assertThat(heartbeat.getRemainingBytes()).isBetween(24L << 20, 25L << 20);
      assertThat(last.join().getBlob()).isEqualTo(digest);
    }
  }

  @Test
  void stalledClient_cancels_freesItsCheckpoint() {
    Path temporary = directory.resolve("tmp");
    StalledClient client = new StalledClient();
    var _ = client.first.join();
    var _ = download(); // the first download stalls in the meantime

    client.call.cancel("enough", null);

    Calls.await(() -> Objects.requireNonNull(temporary.toFile().list()).length == 0);
  }
}
