package io.kvorum.backup;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.proto.auth.User;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.MemberListFile;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Restores members from backups (decision 18).
@Tag("slow")
class BackupRestoreIT {
  private static final int DIGEST_BYTES = 32;
  private static final Map<String, List<ListenUrl>> CLUSTER =
      Map.of("n1", peerUrls("10.0.0.1"), "n2", peerUrls("10.0.0.2"), "n3", peerUrls("10.0.0.3"));

  @TempDir private Path directory;
  private Path file;
  private Path data;
  private Path log;

  @BeforeEach
  void setUpPaths() {
    file = directory.resolve("backup");
    data = directory.resolve("data");
    log = directory.resolve("log");
  }

  private long restore(String name, Path targetDir, DigestPolicy digest, long revisionBump)
      throws Exception {
    return restore(name, targetDir, digest, OptionalLong.empty(), revisionBump);
  }

  private long restoreTo(Path targetDir, long revision, long revisionBump) throws Exception {
    return restore("n1", targetDir, DigestPolicy.REQUIRED, OptionalLong.of(revision), revisionBump);
  }

  private long restore(
      String name, Path targetDir, DigestPolicy digest, OptionalLong toRevision, long revisionBump)
      throws Exception {
    return new BackupRestore(
            file,
            digest,
            toRevision,
            revisionBump,
            new BackupRestore.Target(
                BootstrapInfo.forNewCluster(name, CLUSTER, "token"), targetDir, Optional.empty()))
        .run(LogOptions.defaults(System::nanoTime), _ -> {});
  }

  private long restore() throws Exception {
    return restore("n1", data, DigestPolicy.REQUIRED, 0);
  }

  private long restoreWithLog() throws Exception {
    return new BackupRestore(
            file,
            DigestPolicy.REQUIRED,
            OptionalLong.empty(),
            0,
            new BackupRestore.Target(
                BootstrapInfo.forNewCluster("n1", CLUSTER, "token"), data, Optional.of(log)))
        .run(LogOptions.defaults(System::nanoTime), _ -> {});
  }

  private static MvccStore open(Path targetDir) {
    return MvccStore.open(targetDir.resolve("member/db"), StoreOptions.defaults());
  }

  private static List<KeyValue> keyValues(ReadTxn txn, long revision) {
    return txn.range(RangeQuery.all(KeyRange.all()), revision).kvs().stream()
        .map(pair ->
            KeyValue.newBuilder()
                .setKey(pair.key())
                .setValue(pair.value())
                .setCreateRevision(pair.createRevision())
                .setModRevision(pair.modRevision())
                .setVersion(pair.version())
                .setLease(pair.lease())
                .build())
        .toList();
  }

  @Test
  void restoredMember_notYetStarted_hasItsMemberList() throws Exception {
    var _ = new RandomHistory(0, 5).backup().writeTo(file);

    var _ = restore();

    assertThat(MemberListFile.read(data))
        .isEqualTo(BootstrapInfo.forNewCluster("n1", CLUSTER, "token").members());
  }

  @Test
  void randomHistory_restored_isReadableAtEveryRetainedRevision() throws Exception {
    for (int seed = 0; seed < 5; seed++) {
      RandomHistory history = new RandomHistory(seed, seed == 0 ? 5 : 800);
      var _ = history.backup().writeTo(file);
      Path targetDir = directory.resolve("seed-" + seed);

      assertThat(restore("n1", targetDir, DigestPolicy.REQUIRED, 0))
          .isEqualTo(history.currentRevision());

      try (MvccStore store = open(targetDir);
          ReadTxn txn = store.read()) {
        assertThat(store.compactedRevision()).isEqualTo(history.compacted());
        for (long at = Math.max(1, history.compacted()); at <= history.currentRevision(); at++) {
          assertThat(keyValues(txn, at)).as("seed %d at %d", seed, at).isEqualTo(history.at(at));
        }
      }
    }
  }

  /// [ReferenceBoltReader] rejects keys that are out of order, as etcd does.
  @Test
  void restoredStore_savedAndRestoredAgain_losesNothingInAnyGeneration() throws Exception {
    for (int seed = 0; seed < 4; seed++) {
      RandomHistory history = new RandomHistory(seed, 120);
      var _ = history.backup().writeTo(file);
      Set<Integer> rowCounts = new HashSet<>();
      for (int generation = 0; generation < 3; generation++) {
        Path targetDir = directory.resolve(seed + "-" + generation);

        var _ = restore("n1", targetDir, DigestPolicy.REQUIRED, 0);
        Files.delete(file);
        try (MvccStore store = open(targetDir);
            ReadTxn txn = store.read()) {
          new OnlineBackupSource(store, directory).writeTo(file);

          for (long at = history.compacted(); at <= history.currentRevision(); at++) {
            assertThat(keyValues(txn, at)).as("seed %d at %d", seed, at).isEqualTo(history.at(at));
          }
        }
        rowCounts.add(keyRows(Files.readAllBytes(file), DIGEST_BYTES).size());
      }
      assertThat(rowCounts).as("the number of rows with seed %d", seed).hasSize(1);
    }
  }

  private static List<ReferenceBoltReader.Row> keyRows(byte[] bytes, int digestBytes)
      throws IOException {
    return requireNonNull(
        ReferenceBoltReader.of(Arrays.copyOf(bytes, bytes.length - digestBytes)).get("key"));
  }

  @Test
  void fileWithRepeatedRevisions_restoredOrHandedToEtcd_hasEveryKey() throws Exception {
    TestBackup backup = new TestBackup(4096).compacted(5).withoutSubRevisionsBelow(5);
    List<KeyValue> expected = new ArrayList<>();
    for (int main = 2; main <= 6; main++) {
      for (int sub = 0; sub < 20; sub++) { // a revision spans several pages
        KeyValue kv =
            KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8("key-%d-%02d".formatted(main, sub)))
                .setCreateRevision(main)
                .setModRevision(main)
                .setVersion(1)
                .build();
        backup.change(main, sub, false, kv);
        expected.add(kv);
      }
    }
    var _ = backup.writeTo(file);
    Path copy = directory.resolve("copy");

    var _ = restore();
    try (BackupFile opened = BackupFile.open(file, DigestPolicy.REQUIRED)) {
      new EtcdDatabase(opened).copyWithoutVersion(copy);
    }

    try (MvccStore store = open(data);
        ReadTxn txn = store.read()) {
      assertThat(keyValues(txn, 6)).isEqualTo(expected);
    }
    assertThat(keyRows(Files.readAllBytes(copy), 0))
        .map(row -> KeyValue.parseFrom(row.value()))
        .isEqualTo(expected);
    assertThat(BackupVerifier.verify(file, DigestPolicy.REQUIRED).hasRepeatedRevisions()).isTrue();
    assertThat(BackupVerifier.verify(copy, DigestPolicy.IGNORED).hasRepeatedRevisions()).isFalse();
  }

  /// The order of the events at the compacted revision and later is visible to watchers.
  @ParameterizedTest
  @ValueSource(longs = {2, 3})
  void repeatedRevisionThatIsNotCompacted_restored_isRejected(long compacted) throws Exception {
    KeyValue.Builder kv =
        KeyValue.newBuilder().setCreateRevision(3).setModRevision(3).setVersion(1);
    var _ =
        new TestBackup(4096)
            .compacted(compacted)
            .withoutSubRevisionsBelow(4)
            .change(3, 0, false, kv.setKey(ByteString.copyFromUtf8("a")).build())
            .change(3, 1, false, kv.setKey(ByteString.copyFromUtf8("b")).build())
            .writeTo(file);

    assertThatThrownBy(this::restore).hasMessageContaining("keys are out of order");
  }

  @Test
  void randomHistory_restoredToRevision_equalsTheStoreAtThatRevision() throws Exception {
    for (int seed = 0; seed < 4; seed++) {
      RandomHistory history = new RandomHistory(seed, seed == 0 ? 8 : 200);
      var _ = history.backup().writeTo(file);
      long oldest = Math.max(1, history.compacted());
      long latest = history.currentRevision();
      long between = new SplittableRandom(seed).nextLong(oldest + 1, latest - 1);
      for (long revision : List.of(oldest, between, latest - 1, latest)) {
        Path targetDir = directory.resolve(seed + "-" + revision);

        assertThat(restoreTo(targetDir, revision, 0)).isEqualTo(revision);

        try (MvccStore store = open(targetDir);
            ReadTxn txn = store.read()) {
          assertThat(store.currentRevision()).isEqualTo(revision);
          assertThat(store.compactedRevision()).isEqualTo(history.compacted());
          for (long at = oldest; at <= revision; at++) {
            assertThat(keyValues(txn, at)).as("seed %d at %d", seed, at).isEqualTo(history.at(at));
          }
          if (revision < latest) {
            assertLeasesOwnTheirKeys(store, history.at(revision));
          }
        }
      }
    }
  }

  private static void assertLeasesOwnTheirKeys(MvccStore store, List<KeyValue> kvs) {
    assertThat(
            store.leases().stream()
                .collect(toMap(LeaseRecord::id, lease -> store.attachedKeys(lease.id()))))
        .isEqualTo(
            kvs.stream()
                .filter(kv -> kv.getLease() != 0)
                .collect(groupingBy(KeyValue::getLease, mapping(KeyValue::getKey, toList()))));
  }

  @Test
  void leaseEndedAfterTheRevision_restoredToRevision_isRecreatedAndOthersAreKept()
      throws Exception {
    UnknownFieldSet.Builder lease = UnknownFieldSet.newBuilder();
    lease.mergeVarintField(1, 7).mergeVarintField(2, 900);
    TestBackup backup =
        new TestBackup(4096).put("lease", "\0\0\0\0\0\0\0\7", lease.build().toByteArray());
    KeyValue.Builder kv =
        KeyValue.newBuilder().setCreateRevision(2).setModRevision(2).setVersion(1);
    for (int i = 0; i <= 2000; i++) { // the last key needs a third read
      kv.setKey(ByteString.copyFromUtf8("k%04d".formatted(i))).setLease(i == 2000 ? 8 : 7);
      var _ = backup.change(2, i, false, kv.build());
    }
    var _ =
        backup.change(3, 0, true, KeyValue.newBuilder().setKey(kv.getKey()).build()).writeTo(file);

    var _ = restoreTo(data, 2, 0);

    try (MvccStore store = open(data)) {
      assertThat(store.leases())
          .containsExactly(new LeaseRecord(7, 900, 0, 2), new LeaseRecord(8, 60, 0, 2));
      assertThat(store.leaseCount()).isEqualTo(2);
    }
  }

  @Test
  void earlierRevision_restoredWithBump_startsBeyondEveryRevisionInTheBackup() throws Exception {
    RandomHistory history = new RandomHistory(2, 300);
    var _ = history.backup().writeTo(file);

    assertThat(restoreTo(data, 200, 1)).isEqualTo(301);

    try (MvccStore store = open(data);
        ReadTxn txn = store.read()) {
      assertThat(store.compactedRevision()).isEqualTo(301);
      assertThat(keyValues(txn, 301)).isEqualTo(history.at(200));
      assertLeasesOwnTheirKeys(store, history.at(200));
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, 0, 2, 5})
  void revisionOutsideTheBackup_restored_namesTheRangeAndWritesNothing(long revision)
      throws Exception {
    var _ =
        new TestBackup(4096)
            .putNewKey(2, "a", "1")
            .putNewKey(3, "b", "2")
            .putNewKey(4, "c", "3")
            .compacted(3)
            .writeTo(file);

    assertThatThrownBy(() -> restoreTo(data.resolve("nested"), revision, 0))
        .hasMessage("revision %d is not in the backup, which contains revisions 3 to 4", revision);

    assertThat(data).doesNotExist();
  }

  @Test
  void twoMembers_restoredToDifferentRevisions_haveDifferentFingerprints() throws Exception {
    var _ = new RandomHistory(1, 8).backup().writeTo(file);
    List<Long> fingerprints = new ArrayList<>();

    for (long revision : List.of(6L, 7L)) {
      Path targetDir = directory.resolve("to-" + revision);
      var _ = restoreTo(targetDir, revision, 100);
      try (MvccStore store = open(targetDir)) {
        fingerprints.add(ClusterState.load(store::meta).incarnation().origin());
      }
    }

    assertThat(fingerprints).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @ValueSource(strings = {"member/./wal", "member/log"})
  void walDirectoryInsideMemberDirectory_restored_containsWal(String path) throws Exception {
    var _ = new RandomHistory(1, 5).backup().writeTo(file);
    log = data.resolve(path);

    var _ = restoreWithLog();

    assertThat(DataDirectory.hasEntries(log)).isTrue();
    assertThat(data.toFile().list()).containsExactly("member");
  }

  @Test
  void threeMembers_restoredFromOneFile_haveTheSameStateAndCluster() throws Exception {
    var _ = new RandomHistory(1, 500).backup().writeTo(file);
    List<Integer> hashes = new ArrayList<>();
    List<Long> clusters = new ArrayList<>();
    List<MemberId> members = new ArrayList<>();

    for (String name : List.of("n1", "n2", "n3")) {
      Path targetDir = directory.resolve(name);
      var _ = restore(name, targetDir, DigestPolicy.REQUIRED, 0);
      StoreIdentity identity =
          StoreIdentity.read(targetDir.resolve("member/identity")).orElseThrow();
      clusters.add(identity.clusterId());
      members.add(identity.memberId());
      try (MvccStore store = open(targetDir);
          ReadTxn txn = store.read()) {
        hashes.add(txn.hash());
        assertThat(store.appliedIndex()).isEqualTo(2);
        assertThat(ClusterState.load(store::meta).membership().getMembersList())
            .extracting(member -> new MemberId(member.getId()))
            .contains(identity.memberId())
            .hasSize(3);
      }
    }

    assertThat(hashes).containsOnly(hashes.getFirst());
    assertThat(clusters).containsOnly(clusters.getFirst());
    assertThat(members).doesNotHaveDuplicates();
  }

  @Test
  void bumpedRevision_restored_isMarkedCompacted() throws Exception {
    RandomHistory history = new RandomHistory(2, 300);
    var _ = history.backup().writeTo(file);

    assertThat(restore("n1", data, DigestPolicy.REQUIRED, 1000)).isEqualTo(1300);

    try (MvccStore store = open(data);
        ReadTxn txn = store.read()) {
      assertThat(store.compactedRevision()).isEqualTo(1300);
      assertThat(keyValues(txn, 1300)).isEqualTo(history.at(300));
    }
  }

  @Test
  void leasesUsersAndAlarms_restored_onlyTheAlarmsAreDropped() throws Exception {
    UnknownFieldSet.Builder lease = UnknownFieldSet.newBuilder();
    lease.mergeVarintField(1, 7).mergeVarintField(2, 60);
    User root = User.newBuilder().setName(ByteString.copyFromUtf8("root")).addRoles("root").build();
    AlarmMember alarm = AlarmMember.newBuilder().setMemberID(5).setAlarm(AlarmType.NOSPACE).build();
    var _ =
        new TestBackup(4096)
            .put("lease", "\0\0\0\0\0\0\0\7", lease.build().toByteArray())
            .put("authUsers", "root", root.toByteArray())
            .put("auth", "authEnabled", new byte[] {1})
            .put("auth", "authRevision", new byte[] {0, 0, 0, 0, 0, 0, 0, 9})
            .put("alarm", alarm.toByteArray(), new byte[0])
            .writeTo(file);

    assertThat(restore()).isEqualTo(1);

    try (MvccStore store = open(data)) {
      assertThat(store.leases()).containsExactly(new LeaseRecord(7, 60, 0, 2));
      AuthState auth = store.auth(AuthState::of);
      assertThat(auth.isEnabled()).isTrue();
      assertThat(auth.revision()).isEqualTo(9);
      assertThat(auth.users()).containsExactly(root);
      assertThat(ClusterState.load(store::meta).alarms().all()).isEmpty();
    }
  }

  @Test
  void mountPoints_restoredOrBootstrapped_keepLostAndFound() throws Exception {
    Path inData = Files.createDirectories(data.resolve("lost+found"));
    Path inLog = Files.createDirectories(log.resolve("lost+found"));
    Files.writeString(file, "not a backup");
    assertThatThrownBy(this::restoreWithLog).isInstanceOf(CorruptBackupException.class);
    DataDirectory.open(
            directory.resolve("new"),
            Optional.of(log),
            () -> BootstrapInfo.forNewCluster("n1", CLUSTER, "token"))
        .close();
    var _ = new RandomHistory(3, 100).backup().writeTo(file);

    assertThat(restoreWithLog()).isEqualTo(100);

    assertThat(inData).isDirectory();
    assertThat(inLog).isDirectory();
  }

  @Test
  void directoriesInUse_restored_areRejectedAndUnchanged() throws Exception {
    var _ = new TestBackup(4096).writeTo(file);
    Files.createDirectories(data.resolve("member"));
    assertThatThrownBy(this::restore)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessage("data-dir \"" + data + "\" not empty or could not be read");

    Files.delete(data.resolve("member"));
    Files.createDirectories(log);
    Files.writeString(log.resolve("notes"), "somebody's text");
    assertThatThrownBy(this::restoreWithLog)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessage("wal-dir \"" + log + "\" exists");
    assertThat(log.resolve("notes")).hasContent("somebody's text");
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void leftoversOfARefusedStart_restored_areNoObstacle() throws Exception {
    var _ = new TestBackup(4096).writeTo(file);
    Files.createDirectories(data.resolve("member/wal"));
    Files.createFile(data.resolve("member/LOCK"));

    assertThatCode(this::restore).doesNotThrowAnyException();
  }

  @Test
  void killedRestore_memberStarted_failsAndNextRestoreCleansUp() throws Exception {
    var _ = new RandomHistory(3, 100).backup().writeTo(file);
    Path leftover = Files.createDirectories(data.resolve("restoring/new/member/db"));
    Files.writeString(leftover.resolve("000007.sst"), "half");
    Files.writeString(data.resolve("restoring/mark"), "17");
    Files.createDirectories(log);
    Files.writeString(log.resolve("restoring"), "17");
    Files.writeString(log.resolve("0000000000000001.segment"), "half");

    assertThatThrownBy(() ->
            DataDirectory.open(
                data, Optional.of(log), () -> BootstrapInfo.forNewCluster("n1", CLUSTER, "token")))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining("a restore was interrupted");

    assertThat(restoreWithLog()).isEqualTo(100);
    assertThat(data).isDirectoryNotContaining("glob:**/restoring");
    assertThat(log).isDirectoryNotContaining("glob:**/restoring");
    try (DataDirectory opened =
        DataDirectory.open(
            data, Optional.of(log), () -> BootstrapInfo.forNewCluster("n1", CLUSTER, "token"))) {
      assertThat(opened.bootstrap()).isEmpty();
    }
  }

  @Test
  void corruptFile_restored_isRejectedAndLeavesNothing() throws Exception {
    byte[] intact = new RandomHistory(4, 1000).backup().bytes();
    SplittableRandom random = new SplittableRandom(Long.getLong("kvorum.seed", 33));
    int corruptions = Boolean.getBoolean("kvorum.exhaustive") ? 1000 : 200;
    for (int i = 0; i < corruptions; i++) {
      Files.write(file, FileCorruptor.corrupt(intact, random));

      assertThatThrownBy(this::restore)
          .as("corruption %d", i)
          .isInstanceOf(CorruptBackupException.class);
      assertThat(data).doesNotExist();
    }
  }

  /// Some corruption is detectable only by the digest. A restore without the digest must still
  /// produce a consistent store.
  @Test
  @Tag("full")
  void corruptFile_restoredWithoutItsDigest_isRejectedOrConsistent() throws Exception {
    byte[] intact = new RandomHistory(5, 400).backup().bytes();
    SplittableRandom random = new SplittableRandom(Long.getLong("kvorum.seed", 34));
    for (int i = 0; i < Integer.getInteger("kvorum.damages", 30); i++) {
      Files.write(file, FileCorruptor.corrupt(intact, random));
      Path targetDir = directory.resolve("damage-" + i);
      try {
        var _ = restore("n1", targetDir, DigestPolicy.IGNORED, 0);
      } catch (CorruptBackupException refused) {
        assertThat(targetDir).doesNotExist();
        continue;
      }
      assertConsistent(targetDir);
    }
  }

  private static void assertConsistent(Path targetDir) throws IOException {
    try (MvccStore store = open(targetDir);
        ReadTxn txn = store.read()) {
      long from = Math.max(1, store.compactedRevision());
      for (long at = from; at <= Math.min(store.currentRevision(), from + 2000); at++) {
        assertThat(txn.count(KeyRange.all(), at)).isEqualTo(keyValues(txn, at).size());
      }
      assertThat(txn.hash()).isNotZero();
    }
  }

  private static List<ListenUrl> peerUrls(String host) {
    return List.of(new ListenUrl(ListenUrl.Scheme.HTTP, host, 2380, "http://" + host + ":2380"));
  }
}
