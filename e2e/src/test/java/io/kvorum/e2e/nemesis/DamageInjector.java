package io.kvorum.e2e.nemesis;

import static io.kvorum.e2e.nemesis.ClusterProbe.eventually;

import io.kvorum.e2e.Directories;
import io.kvorum.e2e.Values;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.cluster.SyncFaults;
import io.kvorum.e2e.nemesis.Damage.Evidence;
import io.kvorum.e2e.nemesis.Damage.Remedy;
import io.kvorum.mvcc.StoreCorruptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/// Prepares each kind of [Damage] in a cluster that is whole.
final class DamageInjector {
  private static final int SMALL_VALUE_BYTES = 300;
  private static final int LARGE_VALUE_BYTES = 2 * Values.MIN_BLOB_BYTES;

  /// RocksDB's record header is 7 bytes long, and the first record is longer than 9.
  private static final int FIRST_MANIFEST_RECORD_OFFSET = 8;

  /// Longer than empty members wait before they form a cluster.
  private static final Duration SAFE_STOP_TIME = Duration.ofSeconds(10);

  private static final Duration FOREVER = Duration.ofDays(1);

  private final Cluster cluster;
  private final ClusterProbe probe;
  private final DamageClient client;
  private final SplittableRandom random;
  private List<ClusterMember> lastVictims = List.of();

  DamageInjector(
      Cluster cluster, ClusterProbe probe, DamageClient client, SplittableRandom random) {
    this.cluster = cluster;
    this.probe = probe;
    this.client = client;
    this.random = random;
  }

  /// Prepares a damage. The victim has the same role afterward, unless an election intervenes.
  Damage prepare(FaultKind kind, ClusterMember victim) throws IOException, InterruptedException {
    MemberFiles.of(victim).deleteQuarantined();
    return switch (kind) {
      case WIPE_DISK -> wipe(victim);
      case ROLL_BACK_BOOTS -> rollBackBoots(victim);
      case ROLL_BACK_WRITES -> rollBackWrites(victim);
      case FLIP_DATABASE_BIT -> random.nextInt(3) == 0 ? flipManifest(victim) : flipTable(victim);
      case FLIP_LOG_BIT -> flipLog(victim);
      case ALTER_VALUE -> alterValue(victim);
      case DAMAGE_SEVERAL -> damageSeveral(victim);
      case HANG_DISK -> hangDisk(victim);
      case FILL_QUOTA -> fillQuota();
      default -> throw new IllegalArgumentException(kind + " does no damage");
    };
  }

  /// Returns the victims of the latest [FaultKind#DAMAGE_SEVERAL].
  List<ClusterMember> lastVictims() {
    return lastVictims;
  }

  private Damage wipe(ClusterMember victim) {
    return Damage.toFiles(
        victim,
        () -> {
          victim.wipe();
          victim.start();
        },
        replacement(victim));
  }

  /// One boot exposes the copy only if a peer had accepted the boot in which it was taken, so this
  /// waits for two (raft-M12).
  private Damage rollBackBoots(ClusterMember victim) throws IOException, InterruptedException {
    boolean wasLeader = probe.isLeader(victim);
    MemberFiles copy = copy(victim);
    victim.restart();
    victim.restart();
    if (wasLeader) {
      elect(victim);
    }
    return Damage.toFiles(victim, rollBack(victim, copy), replacement(victim));
  }

  /// Only the leader that received the lost acknowledgments can notice this rollback.
  private Damage rollBackWrites(ClusterMember victim) throws IOException, InterruptedException {
    MemberFiles copy = copy(victim);
    ClusterMember observer = others(victim).getFirst();
    long term = probe.status(observer).getRaftTerm();
    long snapshots = MemberLogs.installedSnapshots(victim);
    Evidence replaced = replacement(victim);
    return Damage.toFiles(
        victim,
        rollBack(victim, copy),
        replaced.orElse(() ->
            Remedy.CAUGHT_UP.when(
                probe.status(observer).getRaftTerm() > term
                    || MemberLogs.installedSnapshots(victim) > snapshots)));
  }

  /// Copies the files of a running member at one instant, like a snapshot of its volume.
  private static MemberFiles copy(ClusterMember member) throws IOException {
    member.pause();
    try {
      eventually(member.name() + " to be suspended").until(member.process()::isPaused);
      return MemberFiles.of(member).copyTo(member.directory().resolve("copy"));
    } finally {
      member.resume();
    }
  }

  /// Returns the step that loses an acknowledged write on the victim. Until the rollback is
  /// noticed, the victim could help to elect a member that lacks the write, which no protocol can
  /// prevent. It therefore stays down until all other members have caught up.
  private Damage.Step rollBack(ClusterMember victim, MemberFiles copy) throws IOException {
    Canary lost = plant(SMALL_VALUE_BYTES, cluster.members());
    require(lost.findIn(copy.segments()).isEmpty(), "the copy has the latest write");
    return () -> {
      victim.kill();
      var _ = plant(SMALL_VALUE_BYTES, others(victim));
      var _ = copy.copyTo(victim.dataDirectory());
      Directories.delete(copy.dataDirectory());
      victim.start();
    };
  }

  /// Damages an SST or blob file under a running member.
  private Damage flipTable(ClusterMember victim) throws IOException {
    Canary canary = store(random.nextBoolean() ? SMALL_VALUE_BYTES : LARGE_VALUE_BYTES, victim);
    List<Path> flipped = new ArrayList<>();
    return Damage.toFiles(
        victim,
        () -> flipped.addAll(canary.flipBitIn(MemberFiles.of(victim).tables(), random)),
        repair(victim).orElse(deletion(flipped)));
  }

  /// Damages a database so that it cannot be opened.
  private Damage flipManifest(ClusterMember victim) throws IOException {
    return Damage.toFiles(
        victim,
        () -> {
          victim.kill();
          List<Path> manifests = MemberFiles.of(victim).manifests();
          require(!manifests.isEmpty(), "there is no manifest");
          for (Path manifest : manifests) {
            MemberFiles.flipBit(manifest, FIRST_MANIFEST_RECORD_OFFSET, random);
          }
          victim.start();
        },
        repair(victim));
  }

  /// Damages a log entry, for either the scrub or the recovery after a crash to find.
  private Damage flipLog(ClusterMember victim) {
    MemberFiles files = MemberFiles.of(victim);
    Canary canary = log(victim);
    var _ = plant(SMALL_VALUE_BYTES, List.of(victim)); // proves that the first one was synced
    boolean crashes = random.nextBoolean();
    List<Path> flipped = new ArrayList<>();
    return Damage.toFiles(
        victim,
        () -> {
          if (crashes) {
            victim.kill();
          }
          flipped.addAll(canary.flipBitIn(files.segments(), random));
          if (crashes) {
            victim.start();
          }
        },
        replacement(victim).orElse(deletion(flipped)));
  }

  /// Rewrites the canary through RocksDB, for the scrub to find. Half of the time, a write to the
  /// key then carries the difference into the incremental hash, for the other members to outvote.
  private Damage alterValue(ClusterMember victim) throws IOException {
    String label = store(SMALL_VALUE_BYTES, victim).label();
    boolean wasLeader = probe.isLeader(victim);
    long snapshots = MemberLogs.installedSnapshots(victim);
    Evidence repaired = repair(victim);
    return Damage.toFiles(
        victim,
        () -> {
          // Under load, the victim would fall behind, and a snapshot would undo the damage.
          client.withoutLoad(() -> restartAltered(victim, label));
          if (random.nextBoolean()) {
            var _ = client.writeCanary(SMALL_VALUE_BYTES);
          }
          if (wasLeader) {
            elect(victim);
          }
        },
        repaired.orElse(
            () -> Remedy.OVERWRITTEN.when(MemberLogs.installedSnapshots(victim) > snapshots)));
  }

  private static void restartAltered(ClusterMember victim, String label) throws IOException {
    victim.kill();
    int rows = 0;
    for (Path database : MemberFiles.of(victim).databases()) {
      rows += StoreCorruptor.replace(database, label, label.replace('#', '!'));
    }
    require(rows > 0, "no row contains " + label);
    long leaders = MemberLogs.leadersFound(victim);
    victim.start();
    eventually(victim.name() + " to rejoin").until(() -> MemberLogs.leadersFound(victim) > leaders);
  }

  /// A minority must recover. A majority must wait and say why, and must leave its files such that
  /// undoing the damage brings back every write.
  private Damage damageSeveral(ClusterMember first) {
    List<ClusterMember> victims = new ArrayList<>(others(first));
    Collections.shuffle(victims, random);
    victims.subList(random.nextInt(1, 3), victims.size()).clear();
    victims.add(first);
    lastVictims = victims;
    boolean isMajority = 2 * victims.size() > cluster.members().size();
    Damage.Step strike =
        () -> {
          victims.forEach(ClusterMember::kill);
          List<Damage.Step> undos = new ArrayList<>();
          for (ClusterMember victim : victims) {
            undos.add(damageReversibly(victim));
          }
          if (isMajority) {
            awaitSafeStop(victims);
            for (Damage.Step undo : undos) {
              undo.run();
            }
          }
          for (ClusterMember victim : victims) {
            victim.start();
          }
        };
    return new Damage(
        Optional.empty(),
        strike,
        () -> {},
        () -> Optional.of(isMajority ? Remedy.STOPPED_SAFELY : Remedy.ALL_RECOVERED));
  }

  private static void awaitSafeStop(List<ClusterMember> victims) throws IOException {
    for (ClusterMember victim : victims) {
      long diagnoses = MemberLogs.diagnoses(victim);
      victim.start();
      eventually(victim.name() + " to say why it waits")
          .until(() -> MemberLogs.diagnoses(victim) > diagnoses);
    }
    eventually("the victims to keep waiting")
        .during(SAFE_STOP_TIME)
        .until(() -> areWaiting(victims));
    victims.forEach(ClusterMember::kill);
  }

  private static boolean areWaiting(List<ClusterMember> members) throws InterruptedException {
    for (ClusterMember member : members) {
      if (!member.isRunning() || member.process().isHealthy()) {
        return false;
      }
    }
    return true;
  }

  /// Damages a stopped member, and returns the step that undoes only that.
  private Damage.Step damageReversibly(ClusterMember victim) throws IOException {
    MemberFiles files = MemberFiles.of(victim);
    files.deleteQuarantined();
    Path member = victim.dataDirectory().resolve("member");
    int kind = random.nextInt(MemberLogs.repairs(victim) < DamageTracker.MAX_REPAIRS ? 3 : 2);
    if (kind == 0) {
      MemberFiles volume = files.copyTo(victim.directory().resolve("copy"));
      victim.wipe();
      return () -> {
        var _ = volume.copyTo(victim.dataDirectory());
      };
    }
    List<Path> damaged = kind == 1 ? List.of(member.resolve("known-peers")) : files.manifests();
    long seed = random.nextLong();
    flipBits(damaged, seed);
    return () -> {
      flipBits(damaged, seed);
      Directories.delete(member.resolve("damaged"));
    };
  }

  private static void flipBits(List<Path> files, long seed) throws IOException {
    for (Path file : files) {
      MemberFiles.flipBit(file, FIRST_MANIFEST_RECORD_OFFSET, new SplittableRandom(seed));
    }
  }

  /// Blocks every fsync, and waits until the other members lead and commit without the victim.
  private Damage hangDisk(ClusterMember victim) throws IOException {
    SyncFaults syncs = victim.processFaults().orElseThrow().syncs();
    Remedy remedy = probe.isLeader(victim) ? Remedy.LEADERSHIP_MOVED : Remedy.BYPASSED;
    long stalls = MemberLogs.diskStalls(victim);
    return new Damage(
        Optional.of(victim),
        () -> {
          syncs.delay(FOREVER);
          eventually(victim.name() + " to report its stalled disk")
              .until(() -> MemberLogs.diskStalls(victim) > stalls);
          var _ = probe.leader(others(victim));
          var _ = plant(SMALL_VALUE_BYTES, others(victim));
        },
        syncs::heal,
        () -> Optional.of(remedy));
  }

  private Damage fillQuota() throws IOException {
    long before = disarms();
    return new Damage(
        Optional.empty(),
        client::fillQuota,
        client::freeQuota,
        () -> Remedy.DISARMED.when(disarms() > before));
  }

  private long disarms() throws IOException {
    return MemberLogs.actions(cluster.members()).getOrDefault(MemberLogs.DISARM, 0L);
  }

  private Evidence replacement(ClusterMember victim) {
    long id = probe.id(victim);
    return () -> Remedy.REPLACED.when(probe.id(victim) != id);
  }

  private static Evidence repair(ClusterMember victim) throws IOException {
    long repairs = MemberLogs.repairs(victim);
    return () -> Remedy.REPAIRED.when(MemberLogs.repairs(victim) > repairs);
  }

  private static Evidence deletion(List<Path> damaged) {
    return () -> Remedy.OVERWRITTEN.when(damaged.stream().noneMatch(Files::exists));
  }

  /// Writes a canary, and waits until these members have applied it, and so have synced it.
  private Canary plant(int bytes, List<ClusterMember> members) {
    Canary canary = client.writeCanary(bytes);
    for (ClusterMember member : members) {
      eventually(member.name() + " to apply " + canary.label())
          .until(() -> probe.canary(member).equals(Optional.of(canary.value())));
    }
    return canary;
  }

  /// Writes a canary, and waits until it is in the member's database files.
  private Canary store(int bytes, ClusterMember member) {
    Canary canary = plant(bytes, cluster.members());
    eventually(member.name() + " to flush " + canary.label())
        .until(() -> {
          var _ = probe.client(member).maintenance().defragment().join();
          return !canary.findIn(MemberFiles.of(member).tables()).isEmpty();
        });
    return canary;
  }

  /// Writes canaries until one reaches the member as a log entry rather than in a snapshot.
  private Canary log(ClusterMember member) {
    return eventually("an entry in the log of " + member.name())
        .until(
            () -> {
              Canary canary = plant(SMALL_VALUE_BYTES, List.of(member));
              boolean isLogged = !canary.findIn(MemberFiles.of(member).segments()).isEmpty();
              return isLogged ? Optional.of(canary) : Optional.<Canary>empty();
            },
            Optional::isPresent)
        .orElseThrow();
  }

  /// Gives the leadership back to a leader that was restarted in order to damage it.
  private void elect(ClusterMember member) {
    eventually(member.name() + " to lead again")
        .until(() -> {
          long id = probe.status(member).getHeader().getMemberId();
          var _ = probe.client(probe.leader(cluster.members())).maintenance().moveLeader(id).join();
          return true;
        });
  }

  private List<ClusterMember> others(ClusterMember member) {
    return cluster.members().stream().filter(other -> !other.equals(member)).toList();
  }

  private static void require(boolean condition, String problem) throws IOException {
    if (!condition) {
      throw new IOException("the fault has no effect: " + problem);
    }
  }
}
