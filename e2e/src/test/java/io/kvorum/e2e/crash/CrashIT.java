package io.kvorum.e2e.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grpc.ManagedChannel;
import io.kvorum.e2e.PowerFailure;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Every acknowledged write must survive a `kill -9` at any point under load, even if a power
/// failure follows.
///
/// `-Dkvorum.kills=200` sets the number of kills, `-Dkvorum.seed=…` reproduces the random choices
/// of a run, and `-Dkvorum.ledger=FILE` appends the result to a file.
class CrashIT {
  private static final int KILLS = Integer.getInteger("kvorum.kills", 4);
  private static final long SEED = Seeds.current();
  private static final int WRITERS = 6;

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
    var compiler = Processes.find("gcc");
    assumeTrue(compiler.isPresent(), "needs a C compiler: install gcc");
    Path data = Files.createDirectory(directory.resolve("data"));
    PowerFailure power = PowerFailure.prepare(compiler.orElseThrow(), directory, data);

    server = ServerProcess.kvorum(data, power.environment());
    for (int kill = 1; kill <= KILLS; kill++) {
      loadThenKill(server, "k" + kill);
      boolean losesPower = kill % 2 == 0;
      if (losesPower) {
        PowerFailure.DataLoss dataLoss = power.simulate(random.split());
        powerFailures++;
        lostSectors += dataLoss.sectors();
        lostGrowthBytes += dataLoss.truncatedBytes();
      }
      server = restartAndCheckHash(data, power, restartAndVerify(data, power, kill));
    }
    assertThat(server.terminate()).as("exit status of a graceful stop").isEqualTo(143);
    record();
  }

  /// Runs the writers for a random time, then kills the server.
  private void loadThenKill(ServerProcess server, String round) throws InterruptedException {
    ManagedChannel channel = channel(server);
    AtomicBoolean stop = new AtomicBoolean();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      Writer writer =
          new Writer(channel, (char) ('a' + i) + "-" + round, writeJournal, random.split(), stop);
      threads.add(Thread.ofPlatform().start(writer));
    }
    // The sleep only picks the moment of the kill; the result does not depend on it.
    TimeUnit.MILLISECONDS.sleep(random.nextInt(20, 900));
    server.kill();
    stop.set(true);
    for (Thread thread : threads) {
      thread.join();
    }
    channel.shutdownNow();
  }

  /// Restarts the server, verifies its full history, and writes once more. Returns the hash of all
  /// data.
  private HashKVResponse restartAndVerify(Path data, PowerFailure power, int kill)
      throws Exception {
    String context = "seed %d, kill %d of %d".formatted(SEED, kill, KILLS);
    Map<Long, List<WriteJournal.Change>> history;
    try (ServerProcess verifier = ServerProcess.kvorum(data, power.environment())) {
      ManagedChannel channel = channel(verifier);
      history = History.read(channel);
      assertThat(writeJournal.compare(history)).as(context).isEmpty();
      Map<Long, List<WriteJournal.Change>> sample = latest(history, 300);
      assertThat(History.differencesAtEachRevision(channel, sample)).as(context).isEmpty();
      WriteJournal.Change probe = new WriteJournal.Change("probe", "after kill " + kill, false);
      writeJournal.recordAcknowledged(History.probe(channel, probe), List.of(probe));
      HashKVResponse hash = hash(channel);
      channel.shutdownNow();
      return hash;
    }
  }

  /// Restarts the server again and checks that the hash is unchanged.
  private static ServerProcess restartAndCheckHash(
      Path data, PowerFailure power, HashKVResponse before) throws Exception {
    ServerProcess restarted = ServerProcess.kvorum(data, power.environment());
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
    String ledger = System.getProperty("kvorum.ledger", "");
    if (!ledger.isEmpty()) {
      Files.writeString(
          Path.of(ledger), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
  }
}
