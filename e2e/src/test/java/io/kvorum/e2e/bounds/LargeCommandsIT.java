package io.kvorum.e2e.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs one command that deletes more keys than would fit into the server's heap, while other
/// clients continue to work.
///
/// `-Dkvorum.large.keys` sets the number of keys, and `-Dkvorum.large.rounds` adds a comparison
/// with etcd.
@Tag("full")
class LargeCommandsIT {
  private static final int KEYS = Integer.getInteger("kvorum.large.keys", 100_000);
  private static final int ROUNDS = Integer.getInteger("kvorum.large.rounds", 0);

  /// This variable overrides the JVM's command-line options.
  private static final Map<String, String> SMALL_HEAP =
      Map.of("_JAVA_OPTIONS", "-Xmx80m -XX:NewSize=16m -XX:MaxNewSize=24m");

  private static final long LARGE_LEASE = 7;
  private static final long LIVE_LEASE = 8;
  private static final int VALUE_BYTES = 100;
  private static final int PUTS_PER_TXN = Integer.getInteger("kvorum.large.puts", 125);
  private static final int IN_FLIGHT = 16;
  private static final ByteString PREFIX = ByteString.copyFromUtf8("big/");
  private static final ByteString PREFIX_END = ByteString.copyFromUtf8("big0");
  private static final ByteString OTHER = ByteString.copyFromUtf8("other");

  @TempDir Path directory;

  @Test
  void largePrefix_deletedWithSmallHeap_historicalReadsAndLeasesStayAvailable() throws Exception {
    DeleteRangeRequest delete =
        DeleteRangeRequest.newBuilder().setKey(PREFIX).setRangeEnd(PREFIX_END).build();

    compare("delete", 0, channel -> KVGrpc.newBlockingStub(channel).deleteRange(delete));
  }

  @Test
  void leaseWithManyKeys_revokedWithSmallHeap_historicalReadsAndLeasesStayAvailable()
      throws Exception {
    LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(LARGE_LEASE).build();

    compare(
        "revoke", LARGE_LEASE, channel -> LeaseGrpc.newBlockingStub(channel).leaseRevoke(revoke));
  }

  /// Runs the command on Kvorum with a small heap. If `kvorum.large.rounds` is set, alternates
  /// between a default Kvorum and etcd instead.
  private void compare(String name, long lease, Consumer<ManagedChannel> command) throws Exception {
    if (ROUNDS == 0) {
      run(name, ServerKind.KVORUM, lease, command);
    }
    for (int round = 0; round < ROUNDS; round++) {
      run(name, ServerKind.KVORUM, lease, command);
      run(name, ServerKind.ETCD, lease, command);
    }
  }

  private void run(String name, ServerKind kind, long lease, Consumer<ManagedChannel> command)
      throws Exception {
    try (ServerProcess server = start(kind)) {
      ManagedChannel channel = server.newChannel();
      grant(channel, LARGE_LEASE);
      grant(channel, LIVE_LEASE);
      load(channel, lease);
      RangeResponse full = count(channel, 0);
      assertThat(full.getCount()).isEqualTo(KEYS);

      BackgroundClient puts = BackgroundClient.start("put", () -> put(channel));
      BackgroundClient past = BackgroundClient.start("past", () -> readHistorical(channel, full));
      BackgroundClient leases = BackgroundClient.start("keep-alive", () -> keepAlive(channel));
      ResidentMemory memory = ResidentMemory.watch(server);
      long tookMillis;
      try (puts;
          past;
          leases;
          memory) {
        long startNanos = System.nanoTime();
        try {
          command.accept(channel);
        } catch (StatusRuntimeException timedOut) {
          // The call timed out, but the command is committed. The reads below wait for it.
        }
        while (!isDone(channel)) {
          assertThat(server.isAlive()).isTrue();
          TimeUnit.MILLISECONDS.sleep(20);
        }
        tookMillis = (System.nanoTime() - startNanos) / 1_000_000;
      }

      System.out.printf(
          "%s of %d keys, %s: %d ms; longest %s, %s, %s; %d MiB before, at most %d MiB more%n",
          name,
          KEYS,
          kind,
          tookMillis,
          puts,
          past,
          leases,
          memory.startBytes() >> 20,
          memory.growthBytes() >> 20);
      if (kind == ServerKind.KVORUM) {
        assertThat(past.failures() + leases.failures()).isZero();
      }
      assertThat(count(channel, full.getHeader().getRevision()).getCount()).isEqualTo(KEYS);
      channel.shutdownNow();
    }
  }

  private ServerProcess start(ServerKind kind) throws IOException {
    Path home = Files.createTempDirectory(directory, "server");
    return ServerProcess.start(
        kind.command(),
        home,
        ROUNDS == 0 ? SMALL_HEAP : Map.of(),
        "--quota-backend-bytes=" + (8L << 30));
  }

  private static void load(ManagedChannel channel, long lease) throws InterruptedException {
    SplittableRandom random = new SplittableRandom(KEYS);
    byte[] value = new byte[VALUE_BYTES];
    InFlightLimiter transactions = new InFlightLimiter(IN_FLIGHT);
    for (int first = 0; first < KEYS; first += PUTS_PER_TXN) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int key = first; key < Math.min(KEYS, first + PUTS_PER_TXN); key++) {
        random.nextBytes(value);
        txn.addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(
                    PutRequest.newBuilder()
                        .setKey(key(key))
                        .setValue(ByteString.copyFrom(value))
                        .setLease(lease)));
      }
      KVGrpc.newStub(channel).txn(txn.build(), transactions.next());
    }
    transactions.finish();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "big/%036d", number));
  }

  private static RangeResponse count(ManagedChannel channel, long revision) {
    return KVGrpc.newBlockingStub(channel)
        .range(
            RangeRequest.newBuilder()
                .setKey(PREFIX)
                .setRangeEnd(PREFIX_END)
                .setRevision(revision)
                .setCountOnly(true)
                .build());
  }

  /// Returns whether all keys are deleted. The read blocks behind the command for as long as the
  /// server allows.
  private static boolean isDone(ManagedChannel channel) {
    try {
      return count(channel, 0).getCount() == 0;
    } catch (StatusRuntimeException timedOut) {
      return false;
    }
  }

  private static void put(ManagedChannel channel) {
    var _ = KVGrpc.newBlockingStub(channel).put(PutRequest.newBuilder().setKey(OTHER).build());
  }

  /// Reads one of the keys at a revision before the delete. The read is serializable, so it runs
  /// while the command is being applied instead of waiting for it.
  private static void readHistorical(ManagedChannel channel, RangeResponse full) {
    RangeResponse found =
        KVGrpc.newBlockingStub(channel)
            .range(
                RangeRequest.newBuilder()
                    .setKey(key(KEYS / 2))
                    .setRevision(full.getHeader().getRevision())
                    .setSerializable(true)
                    .build());
    assertThat(found.getKvsCount()).isEqualTo(1);
  }

  private static void grant(ManagedChannel channel, long lease) {
    var _ =
        LeaseGrpc.newBlockingStub(channel)
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
  }

  private static void keepAlive(ManagedChannel channel) {
    CompletableFuture<LeaseKeepAliveResponse> response = new CompletableFuture<>();
    var requests = LeaseGrpc.newStub(channel).leaseKeepAlive(new FirstResponseObserver<>(response));
    requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(LIVE_LEASE).build());
    assertThat(response.join().getTTL()).isEqualTo(600);
    requests.onCompleted();
  }
}
