package io.kvorum.e2e.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.PowerFailure;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.Values;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Every acknowledged write must survive a `kill -9` at any point under load, even if a power
/// failure follows.
///
/// Of every five kills, four happen during compactions and defragmentations, and one of those four
/// while the log is overwriting recycled segments. The remaining one leaves a longer log to replay.
///
/// `-Dkvorum.kills=200` sets the number of kills, `-Dkvorum.seed=…` reproduces the random choices
/// of a run, and `-Dkvorum.ledger=FILE` appends the result to a file.
@Tag("slow")
class CrashIT {
  private static final int KILLS = Integer.getInteger("kvorum.kills", 2);
  private static final long SEED = Seeds.current();
  private static final int WRITERS = 6;

  /// Lets the server release log segments as soon as it has flushed their entries.
  private static final String SHORT_LOG = "--snapshot-catchup-entries=1";

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final WriteJournal writeJournal = new WriteJournal();
  @TempDir Path directory;
  private @Nullable ServerProcess server; // the next server to kill
  private int powerFailures;
  private long lostSectors;
  private long lostGrowthBytes;

  @AfterEach
  void stop() {
    if (server != null) {
      server.close();
    }
  }

  @Test
  void serverUnderLoad_killedRepeatedly_losesNoAcknowledgedWrite() throws Exception {
    Path compiler = OptionalProgram.GCC.require();
    Path data = Files.createDirectory(directory.resolve("data"));
    PowerFailure power = PowerFailure.prepare(compiler, directory, data);

    server = ServerProcess.kvorum(data, power.environment(), SHORT_LOG);
    for (int kill = 1; kill <= KILLS; kill++) {
      loadThenKill(server, data, kill);
      boolean losesPower = kill % 2 == 0;
      if (losesPower) {
        PowerFailure.DataLoss dataLoss = power.simulate(random.split());
        powerFailures++;
        lostSectors += dataLoss.sectors();
        lostGrowthBytes += dataLoss.truncatedBytes();
      }
      server = restartAndCheckHash(data, power, restartAndVerify(data, power, kill));
    }
    assertThat(server.terminate()).as("exit status of a graceful stop").isZero();
    record();
  }

  /// Runs the writers for a random time, then kills the server.
  private void loadThenKill(ServerProcess server, Path data, int kill) throws Exception {
    ManagedChannel channel = channel(server);
    AtomicBoolean stop = new AtomicBoolean();
    boolean recyclesSegments = kill % 5 == 0;
    List<Runnable> clients = new ArrayList<>();
    for (int i = 0; i < WRITERS + (recyclesSegments ? 2 : 0); i++) {
      String name = (char) ('a' + i) + "-k" + kill;
      Writer.Load load = i < WRITERS ? Writer.Load.MIXED : Writer.Load.BULK;
      clients.add(new Writer(channel, name, load, writeJournal, random.split(), stop));
    }
    if (kill % 5 != 1) {
      clients.add(new Compactor(channel, writeJournal, random.split(), stop));
    }
    List<Thread> threads = clients.stream().map(Thread.ofPlatform()::start).toList();
    try {
      if (recyclesSegments) {
        SegmentTracker segments = new SegmentTracker(data.resolve("default.etcd/member/wal"));
        await("a recycled segment")
            .atMost(Duration.ofMinutes(2))
            .until(segments::hasRecycledSegment);
      }
      // The sleep only picks the moment of the kill; the result does not depend on it.
      TimeUnit.MILLISECONDS.sleep(random.nextInt(20, 900));
      assertThat(server.isAlive()).as("server running before kill %d", kill).isTrue();
    } finally {
      server.kill();
      stop.set(true);
      for (Thread thread : threads) {
        thread.join();
      }
      channel.shutdownNow();
    }
  }

  /// Restarts the server, verifies its retained history, and writes once more. Returns the hash of
  /// all data.
  private HashKVResponse restartAndVerify(Path data, PowerFailure power, int kill)
      throws Exception {
    String context = "seed %d, kill %d of %d".formatted(SEED, kill, KILLS);
    Map<Long, List<WriteJournal.Change>> history;
    try (ServerProcess verifier = ServerProcess.kvorum(data, power.environment(), SHORT_LOG)) {
      ManagedChannel channel = channel(verifier);
      long compacted = Math.max(1, hash(channel).getCompactRevision());
      assertThat(compacted).as(context).isGreaterThanOrEqualTo(writeJournal.compactedRevision());
      writeJournal.recordCompacted(compacted);
      history = History.read(channel, compacted);
      assertThat(writeJournal.compare(history)).as(context).isEmpty();
      writeJournal.resolveUnknown(history);
      for (long revision : List.of(compacted, writeJournal.completeRevision())) {
        assertThat(History.stateAt(channel, revision))
            .as("%s, revision %d", context, revision)
            .isEqualTo(writeJournal.stateAt(revision));
      }
      Map<Long, List<WriteJournal.Change>> sample = latest(history, 300);
      assertThat(History.differencesAtEachRevision(channel, sample)).as(context).isEmpty();
      WriteJournal.Change probe =
          new WriteJournal.Change("probe", Values.label("k" + kill, random), false);
      writeJournal.recordAcknowledged(History.probe(channel, probe), List.of(probe));
      HashKVResponse hash = hash(channel);
      channel.shutdownNow();
      return hash;
    }
  }

  /// Restarts the server again and checks that the hash is unchanged.
  private static ServerProcess restartAndCheckHash(
      Path data, PowerFailure power, HashKVResponse before) throws Exception {
    ServerProcess restarted = ServerProcess.kvorum(data, power.environment(), SHORT_LOG);
    ManagedChannel channel = channel(restarted);
    HashKVResponse after = hash(channel);
    channel.shutdownNow();
    assertThat(after.getHash()).as("seed %d", SEED).isEqualTo(before.getHash());
    assertThat(after.getHashRevision()).as("seed %d", SEED).isEqualTo(before.getHashRevision());
    return restarted;
  }

  private static Map<Long, List<WriteJournal.Change>> latest(
      Map<Long, List<WriteJournal.Change>> history, int count) {
    List<Long> revisions = new ArrayList<>(history.keySet());
    List<Long> chosen = revisions.subList(Math.max(0, revisions.size() - count), revisions.size());
    Map<Long, List<WriteJournal.Change>> latest = new TreeMap<>();
    chosen.forEach(revision -> latest.put(revision, history.get(revision)));
    return latest;
  }

  private static HashKVResponse hash(ManagedChannel channel) {
    return MaintenanceGrpc.newBlockingStub(channel).hashKV(HashKVRequest.getDefaultInstance());
  }

  private static ManagedChannel channel(ServerProcess server) {
    return server.newChannel();
  }

  private void record() throws Exception {
    String line =
        "| %d | %d | %d | %d | %d | %d | none |%n"
            .formatted(
                SEED, KILLS, powerFailures, lostSectors, lostGrowthBytes, writeJournal.count());
    System.out.print("kills: " + line);
    System.out.println("compacted revision: " + writeJournal.compactedRevision());
    String ledger = System.getProperty("kvorum.ledger", "");
    if (!ledger.isEmpty()) {
      Files.writeString(
          Path.of(ledger), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
  }
}
