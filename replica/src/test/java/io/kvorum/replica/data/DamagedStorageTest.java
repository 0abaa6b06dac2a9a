package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Persist;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Replaces a damaged store, and interrupts that at each step (raft-S11). The member has voted in
/// term 4, its log ends at index 9 of term 3, and it knows that index 5 is committed.
class DamagedStorageTest {
  private static final TermAndVote VOTE = new TermAndVote(4, Optional.of(new MemberId(77)));
  private static final EntryId LAST = new EntryId(3, 9);
  private static final EntryId WITHIN_LOG = new EntryId(3, 6);
  private static final EntryId BEYOND_LOG = new EntryId(4, 40);
  private static final Instant NOW = Instant.parse("2031-02-03T04:05:06.007Z");
  private static final String RECORD = "repaired-20310203T040506.007Z";
  private static final LogOptions LOG =
      LogOptions.defaults(System::nanoTime).withSync(LogOptions.SyncMode.NEVER);

  @TempDir private Path directory;
  private Path data;
  private Path member;
  private BootstrapInfo bootstrap;

  @BeforeEach
  void damage() throws Exception {
    data = directory.resolve("data");
    member = data.resolve("member");
    bootstrap =
        BootstrapInfo.forNewCluster(
            "n1", Map.of("n1", ListenUrl.parseList("http://10.9.8.7:2380")), "token");
    List<Entry> entries =
        LongStream.rangeClosed(2, LAST.index())
            .mapToObj(index -> new Entry(new EntryId(3, index), EntryKind.NORMAL, ByteString.EMPTY))
            .toList();
    try (MemberStorage storage = open()) {
      storage
          .openedLog()
          .log()
          .append(
              List.of(
                  new Persist(1, Optional.of(new HardState(VOTE, 5)), entries, Optional.empty())));
    }
    Files.writeString(member.resolve("db/CURRENT"), "evidence");
    new DamageMarker(data).create("a flipped bit");
  }

  private MemberStorage open() throws DataDirectoryException {
    return MemberStorage.open(
        DataDirectory.open(data, Optional.empty(), LogOptions.SyncMode.NEVER, () -> bootstrap),
        new MemberStorage.Options(
            ApiVersion.parse("3.7.0").orElseThrow(),
            StoreOptions.defaults().withNativeBudgetBytes(32L << 20),
            LOG,
            Optional.empty()));
  }

  private DamagedStorage openDamaged() throws Exception {
    return DamagedStorage.open(data, member.resolve("wal"), LOG);
  }

  private SnapshotMetadata metadata(EntryId id) {
    return new SnapshotMetadata(id, ClusterState.toConfiguration(bootstrap.members()));
  }

  private void receive(EntryId id) throws IOException {
    Path source = Files.createTempDirectory(directory, "source");
    try (MvccStore store = MvccStore.open(source, StoreOptions.defaults())) {
      ApplyBatch batch = store.newBatch();
      ClusterState.bootstrap(batch, bootstrap.members());
      batch.commit(id.index(), id.term());
      store.checkpoint(
          member.resolve("snap/received-%016x-%016x".formatted(id.term(), id.index())));
    }
  }

  private Optional<Path> repair(EntryId id, long sourceTerm, Instant now) throws Exception {
    try (DamagedStorage storage = openDamaged()) {
      receive(id);
      return storage.install(metadata(id), sourceTerm, now);
    }
  }

  /// Returns the log with which the member starts.
  private RecoveredLog assertStartsAt(EntryId applied) throws Exception {
    assertThat(member.resolve(RECORD).resolve("db/CURRENT")).hasContent("evidence");
    assertThat(names("db")).containsExactly("db-%016x".formatted(applied.index()));
    try (MemberStorage storage = open()) {
      assertThat(storage.appliedState().applied()).isEqualTo(applied);
      return storage.openedLog().recoveredLog();
    }
  }

  private void assertDamaged() {
    assertThatThrownBy(this::open)
        .isInstanceOf(DataDirectoryException.class)
        .extracting(StorageException::kindOf)
        .isEqualTo(StorageException.Kind.CORRUPTION);
  }

  private List<String> names(String prefix) throws IOException {
    try (Stream<Path> paths = Files.list(member)) {
      return paths
          .map(path -> path.getFileName().toString())
          .filter(name -> name.startsWith(prefix))
          .sorted()
          .toList();
    }
  }

  @Test
  void snapshotWithinTheLog_installed_keepsTheLaterEntriesAndTheVote() throws Exception {
    repair(WITHIN_LOG, 4, NOW);

    RecoveredLog log = assertStartsAt(WITHIN_LOG);
    assertThat(log.last()).isEqualTo(LAST);
    assertThat(log.hardState()).isEqualTo(new HardState(VOTE, 6));
    assertThat(log.bootEpoch()).isEqualTo(3);
    assertThat(member.resolve(RECORD).resolve("reason")).hasContent("a flipped bit");
  }

  @Test
  void snapshotBeyondTheLog_installed_resetsTheLogAndKeepsTheVote() throws Exception {
    repair(BEYOND_LOG, 4, NOW);

    RecoveredLog log = assertStartsAt(BEYOND_LOG);
    assertThat(log.last()).isEqualTo(BEYOND_LOG);
    assertThat(log.hardState()).isEqualTo(new HardState(VOTE, 40));
  }

  @Test
  void conflictingSnapshotFromALaterTerm_installed_adoptsTheTermAndDropsTheSuffix()
      throws Exception {
    EntryId conflicting = new EntryId(5, 7);

    repair(conflicting, 6, NOW);

    RecoveredLog log = assertStartsAt(conflicting);
    assertThat(log.last()).isEqualTo(conflicting);
    assertThat(log.hardState().termAndVote()).isEqualTo(new TermAndVote(6, Optional.empty()));
  }

  @Test
  void snapshotOlderThanTheDatabasesName_installed_becomesTheOnlyDatabase() throws Exception {
    Files.move(member.resolve("db"), member.resolve("db-0000000000000008"));
    Files.createDirectory(member.resolve("db-0000000000000007"));

    repair(WITHIN_LOG, 4, NOW);

    assertStartsAt(WITHIN_LOG);
  }

  @Test
  void crashBeforeTheSnapshotIsInPlace_restarted_startsOverAndRejectsAnOlderOne() throws Exception {
    try (DamagedStorage storage = openDamaged()) {
      assertThatThrownBy(() -> storage.install(metadata(BEYOND_LOG), 4, NOW))
          .hasMessageContaining("is missing");
    }
    assertDamaged();

    assertThat(repair(WITHIN_LOG, 4, NOW)).isEmpty();
    assertDamaged();
    repair(BEYOND_LOG, 4, NOW);

    assertStartsAt(BEYOND_LOG);
  }

  @Test
  void crashBeforeTheMarkerIsRemoved_restarted_startsOverAndKeepsTheEvidence() throws Exception {
    Files.createDirectories(member.resolve(RECORD).resolve("obstacle"));
    assertThatThrownBy(() -> repair(BEYOND_LOG, 4, NOW)).isInstanceOf(IOException.class);
    FileOperations.deleteTree(member.resolve(RECORD));
    assertDamaged();

    repair(BEYOND_LOG, 4, NOW);

    assertStartsAt(BEYOND_LOG);
  }

  @Test
  void snapshotFromBeforeACrash_opened_isDeleted() throws Exception {
    receive(BEYOND_LOG);

    try (DamagedStorage storage = openDamaged()) {
      assertThat(storage.snapshotDirectory().received()).isEmpty();
    }
  }

  @Test
  void manyRepairs_finished_keepOneDatabaseAndABoundedRecord() throws Exception {
    for (int age = DamageMarker.MAX_RECORDS; age > 0; age--) {
      Files.createDirectories(
          member.resolve("repaired-20%d0101T000000.000Z/db".formatted(30 - age)));
    }

    repair(WITHIN_LOG, 4, NOW);

    assertThat(new DamageMarker(data).repairs()).hasSize(DamageMarker.MAX_RECORDS).endsWith(NOW);
    assertThat(names("repaired"))
        .filteredOn(name -> Files.exists(member.resolve(name).resolve("db")))
        .containsExactly(RECORD);
  }
}
