package io.kvorum.e2e.crash;

import static io.kvorum.e2e.Polling.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.Ext4Disk;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.HashKVRequest;
import java.io.IOException;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Cuts the power of one, two, or all three members during writes, flushes, and compactions. Each
/// must start again without a repair, and have every acknowledged write.
///
/// `-Dkvorum.cuts` sets the number of cuts.
@Tag("full")
class PowerCutIT {
  private static final int CUTS = Integer.getInteger("kvorum.cuts", 12);
  private static final int WRITERS = 6;

  private final SplittableRandom random = new SplittableRandom(Seeds.current());
  private final WriteJournal journal = new WriteJournal();
  private final Map<ClusterMember, Ext4Disk> disks = new HashMap<>();
  @TempDir private Path directory;

  @AfterEach
  void unmount() throws IOException {
    for (Ext4Disk disk : disks.values()) {
      disk.close();
    }
  }

  @Test
  void clusterUnderLoad_powerCuts_losesNoAcknowledgedWrite() throws Exception {
    try (Cluster cluster = start()) {
      for (int cut = 0; cut < CUTS; cut++) {
        List<ClusterMember> members = new ArrayList<>(cluster.members());
        Collections.shuffle(members, random);

        cutUnderLoad(cluster, members.subList(0, 1 + cut % 3), cut);

        verify(cluster);
      }
      System.out.printf("%d power cuts, %d writes%n", CUTS, journal.count());
    }
  }

  /// The control: the same cut must do harm if the log is not synced.
  @Test
  void logIsNotSynced_powerCut_losesWrites() throws Exception {
    try (Cluster cluster = start()) {
      cluster.stop();
      cluster.members().forEach(member -> member.addFlags("--unsafe-no-fsync"));
      cluster.start();
      Processes.run("sync"); // so that only the writes below can be lost

      cutUnderLoad(cluster, cluster.members(), 0);

      assertThatThrownBy(() -> verify(cluster)).hasMessageContaining(": acknowledged ");
    }
  }

  private Cluster start() throws IOException {
    Cluster cluster = Cluster.builder(directory).flags("--snapshot-catchup-entries=1").build();
    for (ClusterMember member : cluster.members()) {
      disks.put(member, new Ext4Disk(requireNonNull(member.dataDirectory().getParent())));
    }
    return cluster.start();
  }

  /// Every other cut interrupts compactions. The rest leave a longer log to replay.
  private void cutUnderLoad(Cluster cluster, List<ClusterMember> victims, int cut)
      throws Exception {
    AtomicBoolean stop = new AtomicBoolean();
    List<Runnable> clients = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      String name = (char) ('a' + i) + "-" + cut;
      Channel channel = cluster.member(i % 3).channel();
      clients.add(new Writer(channel, name, Writer.Load.MIXED, journal, random.split(), stop));
    }
    if (cut % 2 == 1) {
      clients.add(new Compactor(victims.getFirst().channel(), journal, random.split(), stop));
    }
    int writes = journal.count() + random.nextInt(20, 400);
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<?>> results = clients.stream().<Future<?>>map(threads::submit).toList();
      try {
        await("acknowledged writes").until(() -> journal.count() >= writes);
        cyclePower(victims);
      } finally {
        stop.set(true);
      }
      cluster.start();
      for (Future<?> result : results) {
        result.get();
      }
    }
  }

  /// Suspends the members first, because without power, they could not react to I/O errors.
  private void cyclePower(List<ClusterMember> victims) throws IOException {
    for (ClusterMember victim : victims) {
      victim.pause();
    }
    for (ClusterMember victim : victims) {
      requireNonNull(disks.get(victim)).cutPower();
    }
    for (ClusterMember victim : victims) {
      assertThat(victim.isRunning()).isTrue();
      victim.kill();
      requireNonNull(disks.get(victim)).restorePower();
    }
  }

  private void verify(Cluster cluster) throws Exception {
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
      assertThat(member.recoveryRecords()).as(context).isEmpty();
    }
  }
}
