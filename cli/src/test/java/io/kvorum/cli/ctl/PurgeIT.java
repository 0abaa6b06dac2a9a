package io.kvorum.cli.ctl;

import static io.kvorum.server.RunningMember.bytes;
import static io.kvorum.server.RunningMember.eventually;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.ctl.CtlFixture.CtlResult;
import io.kvorum.cli.features.Features;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.RunningMember;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Leaks a secret, purges it, and searches the members' files for it (spec/admin.md §4.6).
class PurgeIT {
  private static final String SECRET = "Zq8kLw2vB7xN4mHt9cRd5yGj3sVa6pEu";

  /// A file can hold the secret in pieces, because the log stamps its sectors, and RocksDB
  /// compresses its blocks.
  private static final List<String> PIECES =
      IntStream.range(0, 4).mapToObj(i -> SECRET.substring(8 * i, 8 * i + 8)).toList();

  @TempDir private Path directory;
  private final List<ManagedChannel> openCalls = new ArrayList<>();
  private List<RunningMember> members = List.of();

  private void start(int size, UnaryOperator<KvorumServer.Builder> settings) throws Exception {
    members =
        RunningMember.cluster(
            directory,
            size,
            builder ->
                settings.apply(builder.features(Features.ALL).set("unsafe-no-fsync", "true")));
  }

  @AfterEach
  void stop() {
    openCalls.forEach(ManagedChannel::shutdownNow);
    members.forEach(RunningMember::close);
  }

  @Test
  void historicalRangeThatMissedTheCache_secretPurged_isNotInTheDatabase() throws Exception {
    start(1, builder -> builder);
    RunningMember member = members.getFirst();
    member.put("/k/secret", SECRET);
    long compacted = putMany(member, "/k/", 1_200, 20);
    ctl("compaction --physical " + compacted).output();
    long revision = putMany(member, "/other/", 1_200, 20);
    member.stop(); // flushes the keys, and empties the cache
    member.launch();
    member.server();
    member.put("/one", "more");
    var unused = member.kv().range(range("/k/").setLimit(10_000).setRevision(revision).build());
    delete(member, "/k/secret");
    assertThat(filesWithSecret(member.database())).isNotEmpty();

    purge().output();

    assertThat(filesWithSecret(member.database())).isEmpty();
  }

  @Test
  void quietCluster_secretPurged_isInNoLog() throws Exception {
    start(3, builder -> builder);
    leakAndDelete();

    purge().output();

    for (RunningMember member : members) {
      assertThat(filesWithSecret(member.file("wal"))).isEmpty();
    }
  }

  @Test
  void absentMember_secretPurged_isNotVerifiedUntilItHasReturned() throws Exception {
    start(3, builder -> builder);
    members.getFirst().becomeLeader();
    leakAndDelete();
    RunningMember absent = members.getLast();
    absent.stop();
    members.getFirst().put("missed", "by the absent member");

    CtlResult result = purge();

    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(ExitCode.NOT_VERIFIED);
    assertThat(result.stderr()).contains("may still be in the files of c;");
    assertErased(members.get(0));
    assertErased(members.get(1));

    absent.launch();
    absent.server();
    purge().output();

    members.forEach(PurgeIT::assertErased);
    assertThat(absent.readAll(0)).hasSize(1).isEqualTo(members.getFirst().readAll(0));
  }

  @Test
  void quarantinedCopy_secretPurged_isKeptAndNotVerified() throws Exception {
    start(1, builder -> builder);
    leakAndDelete();
    Path copy = Files.createDirectory(members.getFirst().file("stale-1"));

    CtlResult result = purge();

    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(ExitCode.NOT_VERIFIED);
    assertThat(result.stderr()).contains(copy.toString());
    assertThat(copy).exists();
    assertErased(members.getFirst());
  }

  @Test
  void archivedSecret_purgedAndOlderObjectsDeleted_isNotInTheArchive() throws Exception {
    Path archive = directory.resolve("archive");
    start(1, builder -> builder.set("archive", archive.toString()));
    members.getFirst().put("/k/secret", SECRET);
    eventually(() -> assertThat(filesWithSecret(archive)).isNotEmpty());
    delete(members.getFirst(), "/k/secret");

    String output = purge().output();

    assertThat(output).containsPattern("new base, a/[0-9a-f]{16}/bases/0+3-");
    long index = Long.parseLong(output.replaceAll("(?s).*log index below (\\d+).*", "$1"));
    for (Path object : files(archive)) {
      String name = object.getFileName().toString();
      if (Long.parseLong(name.replaceAll(".*\\.[0-9a-f]{8}-i(\\d+)-.*", "$1")) < index) {
        Files.delete(object);
      }
    }
    assertThat(files(archive)).hasSize(2); // the base, and the segment that the next one follows
    assertThat(filesWithSecret(archive)).isEmpty();
  }

  static LongStream seeds() {
    Long seed = Long.getLong("kvorum.seed");
    if (seed != null) {
      return LongStream.of(seed);
    }
    return LongStream.rangeClosed(1, Boolean.getBoolean("kvorum.exhaustive") ? 30 : 1);
  }

  /// Whatever clients have done, a member is either reported as erased and has no trace of the
  /// secret, or is not verified. Once the clients have left, all members are erased.
  @ParameterizedTest
  @MethodSource("seeds")
  void randomReadsWatchesAndBackups_secretPurged_isInNoFileOfAVerifiedMember(long seed)
      throws Exception {
    Random random = new Random(seed);
    start(3, builder -> builder.set("snapshot-count", random.nextBoolean() ? "20" : "100000"));
    Workload workload = new Workload(random);
    workload.run(10);
    List<String> leakedKeys = workload.leak();
    workload.run(30);
    eventually(() -> members.forEach(it -> assertThat(filesWithSecret(it.file(""))).isNotEmpty()));
    leakedKeys.forEach(key -> delete(members.getFirst(), key));
    members.getFirst().put("/after", "the deletes, whose events name their keys");
    workload.run(5);
    List<KeyValue> expected = readKeys(members.getFirst());

    CtlResult first = purge();

    List<RunningMember> verified =
        members.stream()
            .filter(it -> first.stdout().toStringUtf8().contains(erasedLine(it)))
            .toList();
    verified.forEach(PurgeIT::assertErased);
    assertThat(first.exitCode())
        .as(first.stderr())
        .isEqualTo(verified.size() == members.size() ? 0 : ExitCode.NOT_VERIFIED);

    openCalls.forEach(ManagedChannel::shutdownNow);
    if (first.exitCode() != 0) {
      purge().output();
    }

    members.forEach(PurgeIT::assertErased);
    RunningMember restarted = members.get(random.nextInt(members.size()));
    restarted.stop();
    restarted.launch();
    restarted.server();
    members.forEach(it -> eventually(() -> assertThat(readKeys(it)).isEqualTo(expected)));
  }

  private static String erasedLine(RunningMember member) {
    return "Erased it from the store and the log of " + member.embedded().name() + ".";
  }

  /// Random calls. Only one member gets those that stay open, so that the others must be erased.
  private final class Workload {
    private final Random random;
    private final RunningMember stalledMember;
    private long compacted = 1;
    private long revision;
    private boolean hasOpenBackup;

    Workload(Random random) {
      this.random = random;
      this.stalledMember = anyMember();
      this.revision = putMany(anyMember(), "/k/large/", 100, 30_000); // more than sockets buffer
    }

    private RunningMember anyMember() {
      return members.get(random.nextInt(members.size()));
    }

    /// Writes the secret as a small value, a large value, and the name of many keys, some of which
    /// become the bounds of files and of counted blocks. Returns the prefixes to delete.
    List<String> leak() {
      anyMember().put("/k/small", SECRET);
      anyMember().put("/k/value", SECRET + " ".repeat(random.nextInt(2_048, 10_000)));
      anyMember().put("~" + SECRET, "sorts last");
      putMany(anyMember(), "/k/name/" + SECRET, 1_100, 1);
      revision = putMany(anyMember(), "/k/name/~", 900, 1);
      return List.of("/k/small", "/k/value", "~", "/k/name/" + SECRET);
    }

    void run(int steps) {
      for (int i = 0; i < steps; i++) {
        RunningMember member = anyMember();
        switch (random.nextInt(12)) {
          case 0, 1 ->
              revision = putMany(member, "/k/" + random.nextInt(3), random.nextInt(1, 700), 20);
          case 2 -> compact();
          case 3, 4, 5, 6 -> read(member);
          case 7 -> open(WatchGrpc.getWatchMethod(), watch(), random.nextInt(1, 100));
          case 8 -> open(KVGrpc.getRangeStreamMethod(), range("/k/").build(), 1);
          case 9 -> openBackup();
          case 10 -> ctl("history --prefix /k/1").output();
          default ->
              MaintenanceGrpc.newBlockingStub(member.channel())
                  .snapshot(backup())
                  .forEachRemaining(chunk -> {});
        }
      }
    }

    private long anyRevision() {
      return random.nextLong(compacted, revision + 1);
    }

    private void compact() {
      long target = anyRevision();
      if (target > compacted) {
        ctl("compaction --physical " + target).output();
        compacted = target;
      }
    }

    private void read(RunningMember member) {
      RangeRequest request =
          range(random.nextBoolean() ? "/k/name/" : "/k/" + random.nextInt(3))
              .setRevision(random.nextInt(4) == 0 ? 0 : anyRevision())
              .setLimit(List.of(0, 1, 500, 10_000).get(random.nextInt(4)))
              .setKeysOnly(random.nextBoolean())
              .setCountOnly(random.nextInt(5) == 0)
              .setSortTargetValue(random.nextBoolean() ? 0 : random.nextInt(5))
              .build();
      var unused = member.kv().range(request);
    }

    private WatchRequest watch() {
      return WatchRequest.newBuilder()
          .setCreateRequest(
              WatchCreateRequest.newBuilder()
                  .setKey(bytes("/k/"))
                  .setRangeEnd(bytes("/k0"))
                  .setStartRevision(anyRevision())
                  .setPrevKv(random.nextBoolean()))
          .build();
    }

    /// Opens only one, because a member makes further backups wait.
    private void openBackup() {
      if (!hasOpenBackup) {
        hasOpenBackup = true;
        open(MaintenanceGrpc.getSnapshotMethod(), backup(), 1);
      }
    }

    private SnapshotRequest backup() {
      return SnapshotRequest.getDefaultInstance();
    }

    /// Starts a call that stops reading after a few responses, and waits for the first.
    private <Q, R> void open(MethodDescriptor<Q, R> method, Q request, int responses) {
      ManagedChannel channel =
          NettyChannelBuilder.forTarget(stalledMember.endpoint())
              .usePlaintext()
              .flowControlWindow(64 << 10)
              .maxInboundMessageSize(Integer.MAX_VALUE)
              .build();
      openCalls.add(channel);
      CompletableFuture<Void> responded = new CompletableFuture<>();
      ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(R message) {
              responded.complete(null);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              responded.completeExceptionally(status.asException());
            }
          },
          new Metadata());
      call.sendMessage(request);
      if (method.getType().clientSendsOneMessage()) {
        call.halfClose();
      }
      call.request(responses);
      assertThat(responded).succeedsWithin(Duration.ofMinutes(1));
    }
  }

  private void leakAndDelete() {
    members.getFirst().put("/k/secret", SECRET);
    eventually(
        () -> members.forEach(it -> assertThat(filesWithSecret(it.file("wal"))).isNotEmpty()));
    delete(members.getFirst(), "/k/secret");
  }

  private CtlResult purge() {
    return ctl("purge 0s --yes");
  }

  private CtlResult ctl(String commandLine) {
    try (CtlFixture ctl = new CtlFixture().connectedTo(members.getFirst().endpoint())) {
      ctl.environment.put("ETCDCTL_COMMAND_TIMEOUT", "5s");
      return ctl.run(commandLine);
    }
  }

  /// Returns the last revision.
  private static long putMany(RunningMember member, String prefix, int count, int valueBytes) {
    long revision = 0;
    int perTxn = Math.min(100, 1_000_000 / valueBytes);
    for (int first = 0; first < count; first += perTxn) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = first; i < Math.min(count, first + perTxn); i++) {
        var put =
            PutRequest.newBuilder()
                .setKey(bytes(prefix + i))
                .setValue(bytes("v".repeat(valueBytes)));
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
      }
      revision = member.kv().txn(txn.build()).getHeader().getRevision();
    }
    return revision;
  }

  private static RangeRequest.Builder range(String prefix) {
    return RangeRequest.newBuilder().setKey(bytes(prefix)).setRangeEnd(bytes(prefix + "\u007f"));
  }

  private static List<KeyValue> readKeys(RunningMember member) {
    return member.kv().range(range("/").setKeysOnly(true).build()).getKvsList();
  }

  private static void delete(RunningMember member, String prefix) {
    RangeRequest range = range(prefix).build();
    var request = DeleteRangeRequest.newBuilder().setKey(range.getKey());
    long deleted =
        member.kv().deleteRange(request.setRangeEnd(range.getRangeEnd()).build()).getDeleted();
    assertThat(deleted).isPositive();
  }

  private static void assertErased(RunningMember member) {
    assertThat(filesWithSecret(member.embedded().data())).isEmpty();
  }

  private static List<Path> filesWithSecret(Path root) {
    return files(root).stream().filter(PurgeIT::hasSecret).toList();
  }

  private static boolean hasSecret(Path file) {
    try {
      return PIECES.stream().anyMatch(Files.readString(file, ISO_8859_1)::contains);
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Unlike [Files#walk], this tolerates files that a running member deletes.
  private static List<Path> files(Path root) {
    if (!Files.isDirectory(root)) {
      return List.of(root);
    }
    try (Stream<Path> entries = Files.list(root)) {
      return entries.flatMap(entry -> files(entry).stream()).toList();
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
