package io.kvorum.adoption;

import static io.kvorum.adoption.TestWal.MEMBER;
import static io.kvorum.adoption.TestWal.utf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.backup.OfflineBackup;
import io.kvorum.backup.TestBackup;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.proto.auth.User;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.AdoptionRecord;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.RollbackMarker;
import io.kvorum.replica.proto.peer.AdoptionDecision;
import io.kvorum.replica.proto.peer.AdoptionReport;
import io.kvorum.replica.proto.storage.Member;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Adopts and reverts a directory whose database has applied entry 2/10, and has the key `old` at
/// revision 2.
class EtcdImporterTest {
  private static final LogOptions LOG = LogOptions.defaults(() -> 0);
  private static final long OTHER = 0xb2;

  @TempDir private Path data;
  @TempDir private Path elsewhere;
  private final TestBackup database = database(10).putNewKey(2, "old", "value");
  private final TestWal wal = new TestWal().put(2, 10, "old").state(2, 10);

  private static TestBackup database(long appliedIndex) {
    return new TestBackup(4096)
        .put("meta", "term", number(2))
        .put("meta", "consistent_index", number(appliedIndex))
        .put("members", "a1", member(MEMBER, false));
  }

  private static byte[] number(long value) {
    return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
  }

  private static byte[] member(long id, boolean isLearner) {
    return "{\"id\":%d,\"peerURLs\":[\"http://m%x:1\"],\"isLearner\":%b}"
        .formatted(id, id, isLearner)
        .getBytes(UTF_8);
  }

  private void write() throws IOException {
    Files.write(Files.createDirectories(path("snap")).resolve("db"), database.database());
    wal.writeTo(path("wal"));
  }

  private Path path(String name) {
    return data.resolve("member").resolve(name);
  }

  private Optional<EtcdImporter> tryOpen() throws Exception {
    return EtcdImporter.open(data, path("wal"), new EtcdImporter.Options(LOG, 2, 1024));
  }

  private AdoptionReport report() throws Exception {
    try (EtcdImporter importer = tryOpen().orElseThrow()) {
      return importer.report();
    }
  }

  private AdoptionDecision decision() throws Exception {
    AdoptionReport report = report();
    return AdoptionDecision.newBuilder()
        .setSource(report)
        .setMembership(report.getMembership())
        .build();
  }

  private void adopt() throws Exception {
    AdoptionDecision decision = decision();
    try (EtcdImporter importer = tryOpen().orElseThrow()) {
      importer.install(decision);
    }
  }

  private MvccStore openStore() {
    return MvccStore.open(path("db"), StoreOptions.defaults());
  }

  /// Returns each key as `key@revision`.
  private List<String> keys() {
    try (MvccStore store = openStore();
        ReadTxn txn = store.read()) {
      return txn.range(RangeQuery.all(KeyRange.all()), 0).kvs().stream()
          .map(kv -> kv.key().toStringUtf8() + "@" + kv.modRevision())
          .toList();
    }
  }

  private static Map<Path, Integer> contents(Path directory) throws IOException {
    Map<Path, Integer> contents = new TreeMap<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        contents.put(directory.relativize(file), Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    contents.remove(Path.of("LOCK"));
    return contents;
  }

  private void assertRefused(String reason) throws Exception {
    write();
    Map<Path, Integer> before = contents(path(""));

    assertThatThrownBy(this::adopt)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining(reason);

    assertThat(contents(path(""))).isEqualTo(before);
  }

  private static PutRequest put(String key, long lease) {
    return PutRequest.newBuilder().setKey(utf8(key)).setLease(lease).build();
  }

  private void enableAuth() {
    database
        .put("auth", "authEnabled", new byte[] {1})
        .put("auth", "authRevision", number(5))
        .put("authUsers", "root", user("root").addRoles("root").build().toByteArray())
        .put("authUsers", "guest", user("guest").build().toByteArray());
  }

  private static User.Builder user(String name) {
    return User.newBuilder().setName(utf8(name));
  }

  @Test
  void uncommittedEntries_adopted_areAppliedAndTheOriginalIsKept() throws Exception {
    wal.put(2, 11, "replaced").put(3, 11, "a").v2Put(3, 12, "/0/members/a1/attributes");
    wal.request(3, 13, 4, put("no lease", 9)).put(3, 14, "b");
    write();
    Map<Path, Integer> original = contents(path(""));

    adopt();

    assertThat(keys()).containsExactly("a@3", "b@4", "old@2");
    assertThat(contents(path("etcd-original"))).isEqualTo(original);
    assertThat(path("wal/kvorum.wal")).exists();
    assertThat(tryOpen()).isEmpty();
  }

  @Test
  void leases_adopted_haveTheirFullTtl() throws Exception {
    database.put("lease", number(7), new byte[] {0x08, 7, 0x10, 60, 0x18, 5});
    wal.request(2, 11, 8, LeaseGrantRequest.newBuilder().setID(8).setTTL(1).build());
    write();

    adopt();

    try (MvccStore store = openStore()) {
      assertThat(store.leases())
          .containsExactly(new LeaseRecord(7, 60, 0, 10), new LeaseRecord(8, 2, 0, 11));
    }
  }

  @Test
  void authEnabled_adopted_rejectsWhatEtcdRejected() throws Exception {
    enableAuth();
    wal.request(2, 11, 4, put("denied", 0), "guest", 5);
    wal.request(2, 12, 4, put("stale", 0), "root", 4);
    wal.request(2, 13, 4, put("allowed", 0), "root", 5);
    wal.request(2, 14, 7, CompactionRequest.newBuilder().setRevision(3).build(), "guest", 5);
    write();

    adopt();

    assertThat(keys()).containsExactly("allowed@3", "old@2");
    try (MvccStore store = openStore()) {
      assertThat(store.compactedRevision()).isEqualTo(3);
    }
  }

  private void raise(AlarmType type) {
    AlarmMember alarm = AlarmMember.newBuilder().setMemberID(MEMBER).setAlarm(type).build();
    database.put("alarm", alarm.toByteArray(), new byte[0]);
  }

  @Test
  void noSpaceAlarm_adopted_rejectsPuts() throws Exception {
    raise(AlarmType.NOSPACE);
    wal.put(2, 11, "a");
    write();

    adopt();

    assertThat(keys()).containsExactly("old@2");
  }

  @Test
  void corruptAlarm_adopted_changesNothing() throws Exception {
    raise(AlarmType.CORRUPT);

    assertRefused("CORRUPT");
  }

  @Test
  void deniedNestedTransaction_adopted_changesNothing() throws Exception {
    enableAuth();
    var inner =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put("a", 0)));
    var outer = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(inner));
    wal.request(2, 11, 6, outer.build(), "guest", 5);

    assertRefused("entry 11: its outcome depends on the release");
  }

  @Test
  void revocationWithStaleCredentials_adopted_changesNothing() throws Exception {
    enableAuth();
    wal.request(2, 11, 9, LeaseRevokeRequest.newBuilder().setID(7).build(), "root", 4);

    assertRefused("entry 11: its outcome depends on the release");
  }

  @Test
  void unknownRequest_adopted_changesNothing() throws Exception {
    wal.put(2, 11, "a").request(2, 12, 77, put("b", 0));

    assertRefused("entry 12: it has the unknown type 77");
  }

  @Test
  void v2Write_adopted_changesNothing() throws Exception {
    wal.v2Put(2, 11, "/1/key");

    assertRefused("v2 API");
  }

  @Test
  void laterRelease_adopted_changesNothing() throws Exception {
    database.put("meta", "storageVersion", "3.8.0".getBytes(UTF_8));

    assertRefused("etcd 3.8.0");
  }

  @Test
  void walOfOtherData_adopted_changesNothing() throws Exception {
    wal.put(3, 10, "a");

    assertRefused("does not have that entry");
  }

  @Test
  void voterMissingFromDatabase_adopted_changesNothing() throws Exception {
    wal.snapshot(2, 10, MEMBER, OTHER);

    assertRefused("member b2 is in the WAL");
  }

  @Test
  void databaseAheadOfWal_reported_endsAtTheAppliedEntry() throws Exception {
    database.put("meta", "consistent_index", number(12));
    write();

    assertThat(report().getLastIndex()).isEqualTo(12);
  }

  @Test
  void promotionMissingFromDatabase_reported_countsAsVoter() throws Exception {
    database.put("members", "b2", member(OTHER, true)).put("members", "b3", member(0xb3, true));
    wal.addVoter(2, 10, OTHER).addVoter(2, 11, 0xb3);
    write();

    assertThat(report().getMembership().getMembersList())
        .extracting(Member::getLearner)
        .containsExactly(false, false, true);
    assertThat(report().getMembershipChangeIndex()).isEqualTo(11);
  }

  @Test
  void updatesMissingFromDatabase_reported_haveTheAppliedAndAcceptedUrls() throws Exception {
    database.put("meta", "consistent_index", number(12)).put("members", "b2", member(OTHER, false));
    wal.updateMember(2, 11, OTHER, "https://new:1").updateMember(2, 12, MEMBER, "https://new:1");
    wal.updateMember(2, 13, OTHER, "https://unapplied:1");
    write();

    assertThat(report().getMembership().getMembersList())
        .flatExtracting(Member::getPeerUrlsList)
        .containsExactly("http://ma1:1", "https://new:1");
  }

  @Test
  void memberOnlyInDatabase_reported_isLeftOut() throws Exception {
    database.put("meta", "consistent_index", number(11));
    database.put("members", "b2", member(OTHER, false)).put("members", "b3", member(0xb3, false));
    wal.snapshot(2, 10, MEMBER).addVoter(2, 11, 0xb3);
    write();

    assertThat(report().getMembership().getMembersList())
        .extracting(Member::getId)
        .containsExactly(MEMBER, 0xb3L);
  }

  @Test
  void removalMissingFromDatabase_reported_leavesTheMemberOut() throws Exception {
    database.put("meta", "consistent_index", number(11));
    database.put("members", "b2", member(OTHER, false)).put("members", "b3", member(0xb3, false));
    wal.removeMember(2, 11, OTHER).removeMember(2, 12, 0xb3);
    write();

    assertThat(report().getMembership().getMembersList())
        .extracting(Member::getId)
        .containsExactly(MEMBER, 0xb3L);
  }

  @Test
  void etcdUnpackedOverKvorum_startedOrReverted_isRefusedUntilTheyAreSeparated() throws Exception {
    write();
    adopt();
    wal.put(3, 11, "newer");
    write();
    Map<Path, Integer> before = contents(path(""));

    assertThatThrownBy(this::tryOpen).hasMessageContaining("both etcd and Kvorum");
    assertThatThrownBy(new Revert(data, Optional.empty())::tryCancelSwitch)
        .hasMessageContaining("both etcd and Kvorum");

    assertThat(contents(path(""))).isEqualTo(before);
    Path movedWal = Files.createDirectories(elsewhere.resolve("member/wal"));
    Files.move(path("wal").resolve(EtcdWal.FIRST_FILE), movedWal.resolve(EtcdWal.FIRST_FILE));
    Files.move(path("snap"), movedWal.resolveSibling("snap"));
    assertThat(tryOpen()).isEmpty();
    assertThat(keys()).containsExactly("old@2");
    data = elsewhere;
    adopt();
    assertThat(keys()).containsExactly("newer@3", "old@2");
  }

  @Test
  void snapshotReceivedButNotInstalled_adopted_replacesTheDatabase() throws Exception {
    wal.snapshot(2, 32, MEMBER).put(2, 33, "a").state(2, 32);
    write();
    Files.write(
        path("snap/0000000000000020.snap.db"), database(32).putNewKey(2, "new", "").database());

    adopt();

    assertThat(keys()).containsExactly("a@3", "new@2");
  }

  @Test
  void crashAfterDecision_restarted_completesAlone() throws Exception {
    wal.put(2, 11, "a");
    write();
    AdoptionDecision decision = decision();
    new EtcdDirectory(data, path("wal")).disableEtcd();
    EtcdDirectory.write(AdoptionRecord.file(data), decision.toByteString());

    try (EtcdImporter importer = tryOpen().orElseThrow()) {
      assertThat(importer.tryInstallAlone()).isTrue();
    }

    assertThat(keys()).containsExactly("a@3", "old@2");
  }

  @Test
  void crashWhileDisablingEtcd_restarted_readsBothPartsOfTheWal() throws Exception {
    wal.put(2, 11, "a").cut().put(2, 12, "b");
    write();
    Files.createDirectories(path("importing"));
    Path moved = Files.createDirectories(path("wal/etcd-original"));
    Files.move(path("wal").resolve(EtcdWal.FIRST_FILE), moved.resolve(EtcdWal.FIRST_FILE));

    assertThat(report().getEtcdDisabled()).isFalse();
    adopt();

    assertThat(keys()).containsExactly("a@3", "b@4", "old@2");
  }

  @Test
  void etcdDisabledWithoutDecision_canceled_hasItsOriginalFiles() throws Exception {
    wal.cut().put(2, 11, "a");
    write();
    Map<Path, Integer> original = contents(path(""));
    new EtcdDirectory(data, path("wal")).disableEtcd();
    Files.createFile(Files.createDirectory(path("snap")).resolve("db")); // etcd has tried to start

    assertThat(new Revert(data, Optional.empty()).tryCancelSwitch()).isTrue();

    assertThat(contents(path(""))).isEqualTo(original);
  }

  /// Makes the member an empty follower of one whose log ends at entry 2/11.
  private void follow() throws Exception {
    AdoptionDecision.Builder decision = decision().toBuilder();
    decision.getSourceBuilder().setMemberId(OTHER).setLastIndex(11);
    try (EtcdImporter importer = tryOpen().orElseThrow()) {
      importer.install(decision.build());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void installedButUnused_canceled_hasItsOriginalFiles(boolean isSource) throws Exception {
    write();
    Map<Path, Integer> original = contents(path(""));
    if (isSource) {
      adopt();
    } else {
      follow();
    }

    assertThat(new Revert(data, Optional.empty()).tryCancelSwitch()).isTrue();

    assertThat(contents(path(""))).containsAllEntriesOf(original);
    assertThat(path("wal/kvorum.wal")).doesNotExist();
    adopt();
    assertThat(keys()).containsExactly("old@2");
  }

  @Test
  void logBeyondTheAdoptedEntry_canceled_changesNothing() throws Exception {
    wal.put(2, 11, "a");
    write();
    AdoptionDecision.Builder earlier = decision().toBuilder();
    adopt();
    earlier.getSourceBuilder().setLastIndex(10);
    EtcdDirectory.write(AdoptionRecord.file(data), earlier.build().toByteString());
    Map<Path, Integer> before = contents(path(""));

    assertThat(new Revert(data, Optional.empty()).tryCancelSwitch()).isFalse();

    assertThat(contents(path(""))).isEqualTo(before);
  }

  @Test
  void emptyFollower_revertedToAnOlderBackup_refusesIt() throws Exception {
    write();
    adopt();
    Path backup = backUp("older");
    FileOperations.deleteTree(path(""));
    write();
    follow();

    assertThatThrownBy(() -> new Revert(data, Optional.empty()).toBackup(backup))
        .hasMessageContaining("ends at entry 2/10, but this member has entries up to 2/11");
  }

  private Path backUp(String name) throws Exception {
    Path backup = elsewhere.resolve(name);
    new OfflineBackup(data, Optional.empty()).saveTo(backup, LOG);
    return backup;
  }

  @Test
  void soleMember_revertedAndAdoptedAgain_keepsItsData() throws Exception {
    wal.put(2, 11, "a");
    write();
    adopt();

    assertThat(new Revert(data, Optional.empty()).toOwnState(LOG)).isEqualTo(3);
    assertThat(report().getClusterId()).isNotEqualTo(TestWal.CLUSTER);
    adopt();

    assertThat(keys()).containsExactly("a@3", "old@2");
  }

  @Test
  void killedMember_backedUp_ignoresTheAliasInItsDatabase() throws Exception {
    write();
    adopt();
    Files.createDirectory(path("db/.open-1"));

    assertThat(backUp("backup")).isNotEmptyFile();
  }

  @Test
  void backupBehindTheLog_reverted_changesNothing() throws Exception {
    write();
    adopt();
    Path backup = backUp("older");
    FileOperations.deleteTree(path(""));
    wal.put(2, 11, "a");
    write();
    adopt();
    Map<Path, Integer> before = contents(path(""));

    assertThatThrownBy(() -> new Revert(data, Optional.empty()).toBackup(backup))
        .hasMessageContaining("ends at entry 2/10, but this member has entries up to 2/11");

    assertThat(contents(path(""))).isEqualTo(before);
  }

  @Test
  void interruptedRevert_started_failsUntilItIsRepeated() throws Exception {
    write();
    adopt();
    Path backup = backUp("backup");
    Revert revert = new Revert(data, Optional.empty());
    assertThat(revert.toBackup(backup)).isEqualTo(2);
    Files.move(path("wal").resolve(EtcdWal.FIRST_FILE), path("wal/kvorum.wal"));

    assertThatThrownBy(this::tryOpen).hasMessageContaining("'kvorum snapshot revert' again");
    assertThat(revert.toBackup(backup)).isEqualTo(2);

    assertThat(report().getRevision()).isEqualTo(2);
  }

  @Test
  void revertedAndUsedByEtcd_revertedAgain_changesNothing() throws Exception {
    write();
    adopt();
    Path backup = backUp("backup");
    Revert revert = new Revert(data, Optional.empty());
    assertThat(revert.toBackup(backup)).isEqualTo(2);
    wal.put(3, 11, "a").writeTo(path("wal"));
    Path wrongWal = Files.createDirectory(elsewhere.resolve("wal"));
    Files.createFile(wrongWal.resolve("kvorum.wal"));
    Map<Path, Integer> before = contents(path(""));

    assertThatThrownBy(() -> revert.toBackup(backup)).hasMessageContaining("etcd has used");
    assertThatThrownBy(() -> new Revert(data, Optional.of(wrongWal)).toBackup(backup))
        .hasMessageContaining("with its log in");

    assertThat(contents(path(""))).isEqualTo(before);
  }

  @Test
  void databaseUsedByEtcd_revertedAgainOnAnOlderLogVolume_changesNothing() throws Exception {
    write();
    adopt();
    Path backup = backUp("backup");
    Revert revert = new Revert(data, Optional.empty());
    assertThat(revert.toBackup(backup)).isEqualTo(2);
    Files.delete(path("snap/db"));
    database.putNewKey(3, "newer", "").writeTo(path("snap/db"));
    Files.move(path("wal").resolve(EtcdWal.FIRST_FILE), path("wal/kvorum.wal"));
    Map<Path, Integer> before = contents(path(""));

    assertThatThrownBy(() -> revert.toBackup(backup)).hasMessageContaining("newer than the backup");

    assertThat(contents(path(""))).isEqualTo(before);
  }

  @Test
  void logOlderThanTheDatabase_reverted_refusesABackupThatMatchesTheLog() throws Exception {
    write();
    adopt();
    Path backup = backUp("backup");
    try (MvccStore store = MvccStore.open(path("db"), StoreOptions.defaults())) {
      store.newBatch().commit(20, 3);
    }
    Revert revert = new Revert(data, Optional.empty());

    assertThatThrownBy(() -> revert.toBackup(backup)).hasMessageContaining("entries up to 3/20");
    assertThat(revert.tryCancelSwitch()).isFalse();
  }

  @Test
  void memberKnownToBeRolledBack_reverted_acceptsNoBackup() throws Exception {
    write();
    adopt();
    Path backup = backUp("backup");
    new RollbackMarker(data).create();

    assertThatThrownBy(() -> new Revert(data, Optional.empty()).toBackup(backup))
        .hasMessageContaining("was rolled back");
  }
}
