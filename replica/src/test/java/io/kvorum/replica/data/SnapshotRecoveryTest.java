package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Persist;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.snapshot.SnapshotStore.Extent;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.integrity.CorruptAlarm;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/// Restarts a member after a crash at each step of snapshot installation (decision 10, raft-S4).
/// The member has applied entry 1; the snapshot is at index 40, term 5.
class SnapshotRecoveryTest {
  private static final EntryId LAST = new EntryId(5, 40);
  private static final String RECEIVED = "received-0000000000000005-0000000000000028";
  private static final String INSTALLED = "db-0000000000000028";

  @TempDir private Path directory;
  private Path member;
  private Path snapshots;
  private List<Member> members = List.of();

  @BeforeEach
  void bootstrap() throws Exception {
    member = directory.resolve("data/member");
    snapshots = member.resolve("snap");
    start(files -> members = List.copyOf(clusterStateOf(files).membership().getMembersList()));
  }

  private interface Inspector {
    void inspect(MemberStorage files) throws IOException;
  }

  private static ClusterState clusterStateOf(MemberStorage files) {
    return ClusterState.load(files.store()::meta);
  }

  /// Starts a member, inspects its storage, and stops it.
  private void start(Inspector inspector) throws Exception {
    BootstrapInfo bootstrap =
        BootstrapInfo.forNewCluster(
            "n1", Map.of("n1", ListenUrl.parseList("http://10.9.8.7:2380")), "token");
    MemberStorage files =
        MemberStorage.open(
            DataDirectory.open(directory.resolve("data"), Optional.empty(), () -> bootstrap),
            new MemberStorage.Options(
                ApiVersion.parse("3.7.0").orElseThrow(),
                StoreOptions.defaults().withNativeBudgetBytes(32L << 20),
                LogOptions.defaults(System::nanoTime),
                Optional.empty()));
    try {
      inspector.inspect(files);
    } finally {
      files.openedLog().log().close();
      files.close();
    }
  }

  /// Writes to `dir` another member's snapshot that covers the entries up to `last`.
  private void putSnapshot(EntryId last, Path dir) throws IOException {
    Path other = directory.resolve("other-" + last.index());
    try (MvccStore store = MvccStore.open(other, StoreOptions.defaults())) {
      ApplyBatch batch = store.newBatch();
      ClusterState.bootstrap(batch, members);
      WriteTxn txn = batch.beginWrite();
      txn.put(ByteString.copyFromUtf8("k"), ByteString.copyFromUtf8("v"), 0);
      assertThat(txn.end()).isEqualTo(2);
      batch.commit(last.index(), last.term());
      store.checkpoint(dir);
    }
  }

  private void recordInLog(EntryId last) throws Exception {
    recordInLog(last, List.of());
  }

  private void recordInLog(EntryId last, List<Entry> entries) throws Exception {
    start(files ->
        files
            .openedLog()
            .log()
            .append(
                List.of(
                    new Persist(
                        1,
                        Optional.of(
                            new HardState(
                                new TermAndVote(last.term(), Optional.empty()), last.index())),
                        entries,
                        Optional.of(
                            new SnapshotMetadata(last, ClusterState.toConfiguration(members)))))));
  }

  private void assertStartsAt(EntryId applied, String... databases) throws Exception {
    for (int i = 0; i < 2; i++) {
      start(files -> assertThat(files.appliedState().applied()).isEqualTo(applied));
      assertThat(names(snapshots)).isEmpty();
      assertThat(names(member).stream().filter(name -> name.startsWith("db")))
          .containsExactly(databases);
    }
  }

  private static List<String> names(Path dir) throws IOException {
    try (Stream<Path> paths = Files.list(dir)) {
      return paths.map(path -> path.getFileName().toString()).sorted().toList();
    }
  }

  @Test
  void killedWhileReceivingFiles_started_deletesThem() throws Exception {
    putSnapshot(LAST, snapshots.resolve("incoming"));

    assertStartsAt(new EntryId(1, 1), "db");
  }

  @Test
  void killedBeforeTheMarkerWasDurable_started_deletesTheSnapshot() throws Exception {
    putSnapshot(LAST, snapshots.resolve(RECEIVED));

    assertStartsAt(new EntryId(1, 1), "db");
  }

  @Test
  void killedBeforeTheInstallation_started_installsTheSnapshot() throws Exception {
    recordInLog(LAST);
    putSnapshot(LAST, snapshots.resolve(RECEIVED));

    assertStartsAt(LAST, INSTALLED);
  }

  @Test
  void killedAfterTheRename_started_hasOnlyTheNewState() throws Exception {
    recordInLog(LAST);
    putSnapshot(LAST, member.resolve(INSTALLED));

    assertStartsAt(LAST, INSTALLED);
  }

  /// The remedy for CORRUPT tells the operator to find the copies in the members' logs.
  @ParameterizedTest
  @ValueSource(strings = {"snap/" + RECEIVED, INSTALLED})
  void killedDuringTheInstallation_started_logsThatItIsACopy(String snapshot) throws Exception {
    recordInLog(LAST);
    putSnapshot(LAST, member.resolve(snapshot));
    Logger logger = (Logger) LoggerFactory.getLogger("io.kvorum.replica.data");
    ListAppender<ILoggingEvent> events = new ListAppender<>();
    events.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(events);

    try {
      start(files -> assertThat(files.snapshots().confirmation().isCopy()).isTrue());
    } finally {
      logger.detachAppender(events);
      logger.setLevel(null);
    }

    assertThat(events.list)
        .extracting(ILoggingEvent::getMessage)
        .anyMatch(message -> CorruptAlarm.REMEDY.contains("has logged `" + message + "`"));
  }

  @Test
  void killedWhileDeletingTheOldState_started_hasOnlyTheNewState() throws Exception {
    recordInLog(LAST);
    putSnapshot(LAST, member.resolve(INSTALLED));
    Files.delete(member.resolve("db/CURRENT"));

    assertStartsAt(LAST, INSTALLED);
  }

  @Test
  void multipleSnapshotsReceived_started_installsTheOneMatchingTheLog() throws Exception {
    recordInLog(LAST);
    putSnapshot(new EntryId(5, 30), snapshots.resolve(RECEIVED.replace("28", "1e")));
    putSnapshot(LAST, snapshots.resolve(RECEIVED));
    putSnapshot(new EntryId(5, 50), snapshots.resolve(RECEIVED.replace("28", "32")));

    assertStartsAt(LAST, INSTALLED);
  }

  @Test
  void snapshotPrecedingLogMissing_started_isRejectedAndNothingIsDeleted() throws Exception {
    recordInLog(LAST);
    putSnapshot(new EntryId(5, 30), snapshots.resolve(RECEIVED.replace("28", "1e")));

    assertThatThrownBy(() -> start(_ -> {}))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining("the state store has applied 1, but the log starts at 41");
    assertThat(names(snapshots)).containsExactly(RECEIVED.replace("28", "1e"));
  }

  // At the index of the later snapshot, the log has an entry of another term.
  @Test
  void laterSnapshotContradictsTheLog_started_isNotInstalled() throws Exception {
    List<Entry> entries =
        LongStream.rangeClosed(41, 50)
            .mapToObj(index -> new Entry(new EntryId(5, index), EntryKind.NORMAL, ByteString.EMPTY))
            .toList();
    recordInLog(LAST, entries);
    putSnapshot(
        new EntryId(6, 50), snapshots.resolve(RECEIVED.replace("5-", "6-").replace("28", "32")));

    assertThatThrownBy(() -> start(_ -> {})).isInstanceOf(DataDirectoryException.class);
  }

  @Test
  void secondSnapshotReceived_started_hasOnlyTheStateOfTheSecond() throws Exception {
    recordInLog(LAST);
    putSnapshot(LAST, member.resolve(INSTALLED));
    EntryId later = new EntryId(6, 50);
    recordInLog(later);
    putSnapshot(later, snapshots.resolve("received-0000000000000006-0000000000000032"));

    assertStartsAt(later, "db-0000000000000032");
  }

  @Test
  void runningStore_installsASnapshot_deletesTheOldState() throws Exception {
    recordInLog(LAST);
    putSnapshot(LAST, member.resolve(INSTALLED));
    EntryId later = new EntryId(6, 50);
    start(files -> {
      putSnapshot(later, snapshots.resolve("received-0000000000000006-0000000000000032"));
      SnapshotMetadata marker = new SnapshotMetadata(later, ClusterState.toConfiguration(members));
      files.snapshots().install(marker);
      assertThat(files.appliedState().applied()).isEqualTo(later);
      while (Files.exists(member.resolve(INSTALLED))) {
        Thread.onSpinWait();
      }
      assertThat(files.snapshots().snapshotDirectory().received()).isEmpty();
    });
  }

  @Test
  void storeCheckpoint_markerHasLastEntryAndVoters() throws Exception {
    start(files -> {
      StoreSnapshots state = files.snapshots();
      Path dir = snapshots.resolve("outgoing-1");

      SnapshotMetadata marker = state.checkpoint(dir, Extent.USUAL);

      assertThat(marker)
          .isEqualTo(
              new SnapshotMetadata(new EntryId(1, 1), ClusterState.toConfiguration(members)));
      state.verify(dir, marker);
      assertThatThrownBy(
              () -> state.verify(dir, new SnapshotMetadata(LAST, marker.configuration())))
          .isInstanceOf(IOException.class);
      FileOperations.deleteTree(dir);
    });
  }
}
