package io.kvorum.e2e.crash;

import static io.kvorum.e2e.Polling.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.HashKVRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;

/// Three members on [Ext4Disk]s, and the journal of what clients have written to them.
final class Ext4Cluster implements AutoCloseable {
  private static final int WRITERS = 6;

  /// Something that happens under load.
  interface Step {
    void run() throws Exception;
  }

  final Cluster cluster;
  final WriteJournal journal = new WriteJournal();
  private final Map<ClusterMember, List<Ext4Disk>> disks = new HashMap<>();
  private final boolean hasLogDisks;
  private final SplittableRandom random;
  private int loads;

  /// Creates the members without starting them.
  ///
  /// @param hasLogDisks whether each member has a second disk, for its log
  Ext4Cluster(Path directory, boolean hasLogDisks, SplittableRandom random) throws IOException {
    this.cluster = Cluster.builder(directory).flags("--snapshot-catchup-entries=1").build();
    this.hasLogDisks = hasLogDisks;
    this.random = random;
    for (ClusterMember member : cluster.members()) {
      List<Ext4Disk> mounted = new ArrayList<>();
      for (String name : hasLogDisks ? List.of("disk", "log") : List.of("disk")) {
        mounted.add(new Ext4Disk(Files.createDirectories(member.directory().resolve(name))));
      }
      disks.put(member, mounted);
      member.addFlags(directoryFlags(member));
    }
  }

  List<String> directoryFlags(ClusterMember member) {
    String data = "--data-dir=" + member.dataDirectory();
    return hasLogDisks ? List.of(data, "--wal-dir=" + logDirectory(member)) : List.of(data);
  }

  private static Path logDirectory(ClusterMember member) {
    return member.directory().resolve("log/wal");
  }

  /// Returns `count` members, of which `target` is the first.
  List<ClusterMember> victims(ClusterMember target, int count) {
    List<ClusterMember> members = new ArrayList<>(cluster.members());
    Collections.shuffle(members, random);
    Collections.swap(members, 0, members.indexOf(target));
    return members.subList(0, count);
  }

  /// Starts clients on the running members, and runs `step` after a random number of writes.
  ///
  /// @param compacts whether a client also compacts and defragments
  void underLoad(boolean compacts, Step step) throws Exception {
    List<Channel> channels =
        cluster.members().stream()
            .filter(ClusterMember::isRunning)
            .map(ClusterMember::channel)
            .toList();
    AtomicBoolean stop = new AtomicBoolean();
    List<Runnable> clients = new ArrayList<>();
    loads++;
    for (int i = 0; i < WRITERS; i++) {
      String name = (char) ('a' + i) + "-" + loads;
      Channel channel = channels.get(i % channels.size());
      clients.add(new Writer(channel, name, Writer.Load.MIXED, journal, random.split(), stop));
    }
    if (compacts) {
      Channel channel = channels.get(random.nextInt(channels.size()));
      clients.add(new Compactor(channel, journal, random.split(), stop));
    }
    int writes = journal.count() + random.nextInt(20, 400);
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<?>> results = clients.stream().<Future<?>>map(threads::submit).toList();
      try {
        await("acknowledged writes").until(() -> journal.count() >= writes);
        step.run();
      } finally {
        stop.set(true);
      }
      for (Future<?> result : results) {
        result.get();
      }
    }
  }

  /// Cuts and restores the power of running members, and leaves them stopped.
  void cyclePower(List<ClusterMember> victims) throws IOException {
    assertNoneHasExited();
    cyclePower(victims, victims.stream().map(ClusterMember::process).toList());
  }

  /// Cuts and restores the power of the members' disks, and of the processes that use them. These
  /// are suspended first, because without power, they could not react to I/O errors.
  void cyclePower(List<ClusterMember> victims, List<ServerProcess> processes) throws IOException {
    List<Ext4Disk> affected =
        victims.stream().flatMap(victim -> requireNonNull(disks.get(victim)).stream()).toList();
    for (ServerProcess process : processes) {
      process.pause();
    }
    for (Ext4Disk disk : affected) {
      if (random.nextInt(3) == 0) {
        disk.commitJournal();
      }
      disk.cutPower();
    }
    processes.forEach(ServerProcess::kill);
    for (Ext4Disk disk : affected) {
      disk.restorePower();
    }
  }

  /// Kills the members, and durably deletes their data.
  void wipe() throws IOException {
    for (ClusterMember member : cluster.members()) {
      member.wipe();
      Directories.delete(logDirectory(member));
    }
    sync();
  }

  /// Makes everything on the disks durable.
  void sync() throws IOException {
    for (Ext4Disk disk : allDisks()) {
      disk.sync();
    }
  }

  /// Starts the members that are down. Checks that each has every acknowledged write, and that none
  /// but `damaged` has needed a repair or a replacement.
  void startAndVerify(ClusterMember... damaged) throws Exception {
    assertNoneHasExited();
    cluster.start();
    for (ClusterMember member : cluster.members()) {
      String context = "seed %d, %s".formatted(Seeds.current(), member.name());
      await("a linearizable read")
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .until(() -> History.revision(member.kv()) > 0);
      var hash = member.maintenance().hashKV(HashKVRequest.getDefaultInstance());
      long compacted = Math.max(1, hash.getCompactRevision());
      assertThat(compacted).as(context).isGreaterThanOrEqualTo(journal.compactedRevision());
      journal.recordCompacted(compacted);
      Map<Long, List<WriteJournal.Change>> history = History.read(member.channel(), compacted);
      assertThat(journal.compare(history)).as(context).isEmpty();
      journal.resolveUnknown(history);
      long revision = journal.completeRevision();
      assertThat(History.stateAt(member.channel(), revision))
          .as(context)
          .isEqualTo(journal.stateAt(revision));
      if (!List.of(damaged).contains(member)) {
        assertThat(member.recoveryRecords()).as(context).isEmpty();
      }
    }
  }

  private void assertNoneHasExited() {
    assertThat(cluster.members()).noneMatch(member -> member.process().hasExitedUnexpectedly());
  }

  private List<Ext4Disk> allDisks() {
    return disks.values().stream().flatMap(List::stream).toList();
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    for (Ext4Disk disk : allDisks()) {
      disk.close();
    }
  }
}
