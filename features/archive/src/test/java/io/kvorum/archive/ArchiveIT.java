package io.kvorum.archive;

import static io.kvorum.archive.ArchivedStore.member;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.archive.ArchivedStore.Bucket;
import io.kvorum.archive.ArchivedStore.Fault;
import io.kvorum.common.Digests;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.proto.admin.PurgeBase;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.proto.storage.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Archives a real store through outages and changes of leader, and restores it.
@Tag("slow")
class ArchiveIT implements ArchiveReader.Listener {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration HOUR = Duration.ofHours(1);

  @TempDir private Path directory;
  private Bucket bucket;
  private String selected = ""; // the name of the timeline to read, if there are several
  private final List<ArchivedStore> opened = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  @BeforeEach
  void createBucket() {
    bucket = new Bucket(directory.resolve("bucket"));
  }

  @AfterEach
  void close() {
    opened.forEach(ArchivedStore::close);
  }

  @Override
  public void onProgress(long bytes) {}

  @Override
  public void onWarning(String message) {
    warnings.add(message);
  }

  private ArchivedStore open(long incarnation, Duration interval, int keep) throws IOException {
    opened.add(
        new ArchivedStore(
            directory.resolve("member" + opened.size()), bucket, incarnation, interval, keep));
    opened.getLast().run(3);
    return opened.getLast();
  }

  private Timeline timeline() throws IOException {
    return Timeline.listAll(bucket.files).stream()
        .filter(it -> selected.isEmpty() || it.name().equals(selected))
        .findFirst()
        .orElseThrow();
  }

  private ArchiveReader reader() {
    return new ArchiveReader(
        bucket,
        ArchivedStore.DEFLATE,
        Optional.of(in -> {
          if (in.read() != 'B') {
            throw new IOException("only the key B is at hand");
          }
          return in;
        }));
  }

  private <T> T restore(long revision, Function<ReadTxn, T> read) throws IOException {
    return restore(timeline().endOf(revision), read);
  }

  private <T> T restore(Timeline.Point point, Function<ReadTxn, T> read) throws IOException {
    long revision = point.revision();
    Path scratch = Files.createTempDirectory(directory, "restored");
    var target =
        new ArchiveReader.Target(
            scratch.resolve("db"),
            StoreOptions.defaults().withNativeBudgetBytes(64L << 20),
            scratch,
            false);
    MvccStore store = reader().restore(timeline().plan(revision, point), target, this).store();
    try (ReadTxn txn = store.read()) {
      assertThat(txn.currentRevision()).isEqualTo(revision);
      return read.apply(txn);
    } finally {
      store.closeWithoutFlush();
      FileOperations.deleteTree(scratch);
    }
  }

  private List<StoredKeyValue> keysAt(long revision) throws IOException {
    return restore(revision, ArchiveIT::keys);
  }

  private static List<StoredKeyValue> keys(ReadTxn txn) {
    return txn.range(RangeQuery.all(KeyRange.all()), 0).kvs();
  }

  private static List<StoredKeyValue> keys(ArchivedStore member) {
    try (ReadTxn txn = member.store.read()) {
      return keys(txn);
    }
  }

  private static ByteString bytes(Object text) {
    return ByteString.copyFromUtf8(text.toString());
  }

  /// Writes one revision per segment, and returns the member.
  @CanIgnoreReturnValue
  private ArchivedStore archiveRevisionsUpTo(long last) throws IOException {
    ArchivedStore member = open(1, SECOND, 24);
    while (member.put("k", "v") < last) {
      member.run(1);
    }
    member.run(1);
    return member;
  }

  private Path fileOf(ArchiveObject object) throws IOException {
    return bucket.files.root().resolve(timeline().pathOf(object));
  }

  private Segment segmentTo(long revision) throws IOException {
    return timeline().segments().stream()
        .filter(it -> it.revision() == revision)
        .findFirst()
        .orElseThrow();
  }

  /// Follows the remedy that `purge` prints, while the store goes on changing.
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 600})
  void purge_olderObjectsDeleted_laterRevisionsAreRestoredWithoutAGap(int intervalSeconds)
      throws IOException {
    ArchivedStore member = open(1, Duration.ofSeconds(intervalSeconds), 24);
    member.put("k", "secret");
    member.run(1);
    long purged = member.put("k", "rotated");
    member.run(1);
    member.apply(batch -> {});
    long index = member.store.appliedIndex();

    CompletableFuture<PurgeBase> outcome = member.archiver.requestBase(index);
    member.run(2);

    assertThat(outcome.getNow(PurgeBase.getDefaultInstance()))
        .returns(purged, PurgeBase::getRevision)
        .returns(index, PurgeBase::getCleanIndex);
    for (ArchiveObject object : timeline().objects()) {
      if (object.position().index() < index) {
        Files.delete(fileOf(object));
      }
    }
    assertThat(keysAt(purged)).isEqualTo(keys(member));
    long later = member.put("later", "v");
    member.run(Math.max(70, intervalSeconds + 1));
    assertThat(keysAt(later)).isEqualTo(keys(member));
    assertThat(member.archiver.gaps()).isZero();
    assertThat(member.isRestorable()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"UNREACHABLE", "UPLOADS_DISCARDED", "LISTING_FORBIDDEN"})
  void purge_archiveFails_reportsNoBase(Fault fault) throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(4);
    member.apply(batch -> {});
    bucket.fault = fault;

    CompletableFuture<PurgeBase> outcome = member.archiver.requestBase(member.store.appliedIndex());
    member.run(2);

    assertThat(outcome).isCompletedWithValueMatching(it -> !it.getError().isEmpty());
    assertThat(outcome.join().getName()).isEmpty();
  }

  @Test
  void randomHistory_withCompactionsElectionsAndOutages_restoresEveryRevision() throws IOException {
    SplittableRandom random = new SplittableRandom(Long.getLong("kvorum.seed", 1));
    ArchivedStore member = open(1, SECOND, 24);
    Map<Long, List<StoredKeyValue>> model = new HashMap<>();
    for (int step = 0; step < 1500; step++) {
      change(member, random);
      model.put(member.store.currentRevision(), keys(member));
      switch (random.nextInt(60)) {
        case 0 -> bucket.fault = List.of(Fault.values()).get(random.nextInt(3));
        case 1, 2 -> bucket.fault = Fault.NONE;
        case 3 -> member.isLeader = false;
        case 4, 5, 6 -> member.isLeader = true;
        case 7 ->
            member.apply(batch -> {
              var unused = batch.compact(batch.currentRevision());
            });
        default -> member.run(random.nextInt(5) / 4);
      }
    }
    bucket.fault = Fault.NONE;
    member.isLeader = true;
    member.run(10);

    assertThat(member.archiver.failures()).isPositive();
    assertThat(timeline().bases()).hasSizeGreaterThan(2);
    assertThat(timeline().spans()).hasSize(1);
    long last = member.store.currentRevision();
    for (int i = 0; i < 100; i++) {
      long revision = random.nextLong(2, last);
      assertThat(keysAt(revision)).as("revision %d", revision).isEqualTo(model.get(revision));
    }
    try (ReadTxn original = member.store.read()) {
      Function<ReadTxn, List<Object>> state =
          txn ->
              List.of(
                  keys(txn),
                  txn.authRecords(),
                  txn.leases().stream().map(it -> it.id() + "/" + it.ttlSeconds()).toList(),
                  txn.compactedRevision());
      assertThat(restore(last, state)).isEqualTo(state.apply(original));
    }
  }

  private static void change(ArchivedStore member, SplittableRandom random) {
    long lease = random.nextInt(1, 6);
    boolean hasLease = member.store.leases().stream().anyMatch(it -> it.id() == lease);
    ByteString key = bytes("key" + random.nextInt(40));
    switch (random.nextInt(12)) {
      case 0 -> member.write("", txn -> txn.deleteRange(KeyRange.prefix(key)));
      case 1 ->
          member.apply(batch -> {
            if (hasLease) {
              WriteTxn txn = batch.beginWrite();
              txn.deleteAttachedKeys(lease);
              txn.end();
              batch.removeLease(lease);
            } else {
              batch.putLease(
                  new LeaseRecord(
                      lease, random.nextInt(100, 200), 0, member.store.appliedIndex() + 1));
            }
          });
      case 2 ->
          member.write(
              "",
              txn -> {
                txn.put(key, bytes(random.nextLong()), 0);
                txn.put(bytes("other" + random.nextInt(5)), ByteString.EMPTY, 0);
              });
      default ->
          member.write("", txn -> txn.put(key, bytes(random.nextLong()), hasLease ? lease : 0));
    }
  }

  @Test
  void revision_restored_keepsItsTimeAndAuthor_andIsFoundByTime() throws IOException {
    ArchivedStore member = open(1, SECOND, 24);
    Instant time = member.now();
    long revision = member.write("alice", txn -> txn.put(bytes("k"), bytes("1"), 0));
    member.elapsed = member.elapsed.plusMillis(10);
    member.put("k", "2");
    member.run(2);

    assertThat(timeline().segments().getLast().afterRevision())
        .as("both are in one segment")
        .isLessThan(revision);
    assertThat(reader().times().pointAt(timeline(), time.plusMillis(9)).revision())
        .isEqualTo(revision);
    assertThat(reader().times().pointAt(timeline(), time.plusMillis(10)).revision())
        .isEqualTo(revision + 1);
    Optional<RevisionMetadata> metadata = restore(revision, txn -> txn.metadata(revision));
    assertThat(metadata)
        .contains(
            new RevisionMetadata(time.toEpochMilli(), "alice", RevisionMetadata.Cause.REQUEST));
    assertThatThrownBy(() -> reader().times().pointAt(timeline(), ArchivedStore.START))
        .hasMessageContaining("does not reach back to " + ArchivedStore.START);
  }

  @Test
  void userDeletedWithoutARevision_restoredToAnEarlierTime_stillExists() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    member.apply(batch -> batch.putAuth(bytes("alice"), bytes("user")));
    member.run(2);
    Instant whileSheExisted = member.now();
    member.run(2);
    member.apply(batch -> batch.removeAuth(bytes("alice")));
    member.run(70);

    assertThat(timeline().bases().getLast().revision()).isEqualTo(3);
    Timeline.Point point = reader().times().pointAt(timeline(), whileSheExisted);
    assertThat(point).hasToString("3+1");
    assertThat(users(point)).containsExactly(bytes("alice"));
    assertThat(users(new Timeline.Point(3, 0))).isEmpty();
    assertThat(users(timeline().endOf(3))).isEmpty();
    assertThatThrownBy(() -> users(new Timeline.Point(3, 3)))
        .hasMessageContaining("3+2, but not 3+3");
    Files.delete(fileOf(timeline().bases().getFirst()));
    assertThatThrownBy(() -> users(point)).hasMessageContaining("starts after 3+1");
  }

  @Test
  void leaseAndUserCaughtOnlyByABase_restoredLater_areGone() throws IOException {
    ArchivedStore member = open(1, Duration.ofMinutes(10), 24);
    member.apply(batch -> {
      batch.putLease(new LeaseRecord(7, 100, 0, 1));
      batch.putAuth(bytes("alice"), bytes("user"));
    });
    long caught = member.put("k", "1");
    member.run(70);
    member.apply(batch -> {
      batch.removeLease(7);
      batch.removeAuth(bytes("alice"));
    });
    long last = member.put("k", "2");
    var unused = member.archiver.stop();
    member.run(1);

    assertThat(timeline().bases().getLast().revision()).isEqualTo(caught);
    assertThat(restore(last, ReadTxn::leases)).isEmpty();
    assertThat(users(timeline().endOf(last))).isEmpty();
  }

  @Test
  void leaseAndUserCaughtOnlyByABase_nothingElseChanges_areGoneAtTheLatestPoint()
      throws IOException {
    ArchivedStore member = open(1, Duration.ofMinutes(10), 24);
    member.apply(batch -> {
      batch.putLease(new LeaseRecord(7, 100, 0, 1));
      batch.putAuth(bytes("alice"), bytes("user"));
    });
    member.run(70);
    member.apply(batch -> {
      batch.removeLease(7);
      batch.removeAuth(bytes("alice"));
    });
    var unused = member.archiver.stop();
    member.run(1);

    long last = timeline().lastRevision();
    assertThat(timeline().bases()).hasSize(2);
    assertThat(restore(last, ReadTxn::leases)).isEmpty();
    assertThat(users(timeline().endOf(last))).isEmpty();
  }

  private Set<ByteString> users(Timeline.Point point) throws IOException {
    return restore(point, txn -> txn.authRecords().keySet());
  }

  @Test
  void newWriter_findsABaseAheadOfTheSegments_continuesTheChain() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(70);
    long base = timeline().bases().getLast().revision();
    member.isLeader = false;
    member.run(1);
    for (Segment segment : timeline().segments()) {
      if (segment.revision() >= base) {
        Files.delete(fileOf(segment));
      }
    }

    member.isLeader = true;
    member.run(3);

    assertThat(timeline().spans()).hasSize(1);
    assertThat(keysAt(70)).isEqualTo(keys(member));
  }

  @Test
  void flush_beforeTheIntervalHasPassed_archivesTheLastWrite() throws IOException {
    ArchivedStore member = open(1, Duration.ofSeconds(30), 24);
    long last = member.put("k", "v");

    CompletableFuture<Void> flushed = member.archiver.stop();
    member.run(1);

    assertThat(flushed).isCompleted();
    assertThat(keysAt(last)).isEqualTo(keys(member));
  }

  @Test
  void memberCutOff_status_doesNotClaimToBeCurrent() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);

    member.hasLeader = false;
    member.run(10);

    assertThat(member.archiver.status().orElseThrow().ageMillis()).isGreaterThanOrEqualTo(10_000);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void outageOfAnyLength_afterALongTimeAsTheWriter_ageCoversTheOutageAndNotThatTime(long seed)
      throws IOException {
    var random = new SplittableRandom(seed);
    ArchivedStore member = archiveRevisionsUpTo(3);
    member.restart("", HOUR, HOUR);
    member.run(200 + random.nextInt(200));
    bucket.fault = Fault.UNREACHABLE;
    member.put("k", "not archived");

    for (int outage = 1, end = 100 + random.nextInt(100); outage <= end; outage++) {
      member.run(1);

      // The last listing can have been a minute before the outage.
      assertThat(member.archiver.status().orElseThrow().ageMillis())
          .isBetween(outage * 1_000L, (outage + 61) * 1_000L);
    }
    assertThat(member.archiver.status().orElseThrow().isRestorable()).isFalse();
  }

  @Test
  void directoryDeleted_archiver_reportsItAndStartsOver() throws IOException {
    ArchivedStore member =
        new ArchivedStore(directory.resolve("member"), bucket.files, 1, SECOND, 24);
    opened.add(member);
    long last = member.put("k", "v");
    member.run(3);

    FileOperations.deleteTree(bucket.files.root());
    member.run(65);

    assertThat(member.archiver.gaps()).isOne();
    assertThat(keysAt(last)).isEqualTo(keys(member));
  }

  @Test
  void directory_listedInPages_yieldsEveryObjectOnceAndInOrder() throws IOException {
    List<String> names = List.of("a.2/x", "a/b/1", "a/b/2", "a/c", "a0", "b/1", "b/2");
    for (String name : names) {
      bucket.files.put(name, Files.createTempFile(directory, "", ""));
    }

    for (int i = 0; i < names.size(); i++) {
      assertThat(bucket.files.list("", i == 0 ? "" : names.get(i - 1), 2))
          .extracting(ObjectStore.Item::name)
          .isEqualTo(names.subList(i, Math.min(i + 2, names.size())));
    }
  }

  @Test
  void revisionsLargerThanASegment_restored_areWhole() throws IOException {
    ArchivedStore member = open(1, SECOND, 24);
    ByteString value = ByteString.copyFrom(new byte[400 << 10]);
    long first =
        member.write(
            "", txn -> IntStream.range(0, 90).forEach(i -> txn.put(bytes("k" + i), value, 0)));
    long last = member.put("k", "v");
    member.run(2);

    assertThat(timeline().segments()).extracting(Segment::revision).endsWith(first, last);
    assertThat(keysAt(last)).isEqualTo(keys(member));
  }

  @Test
  void idleStore_betweenBases_makesTwoRequestsAMinuteAndStaysFresh() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    member.restart("", HOUR, HOUR);
    member.run(3);
    bucket.requests = 0;

    member.run(600);

    assertThat(bucket.requests).isEqualTo(20);
    assertThat(member.archiver.status().orElseThrow().ageMillis()).isLessThanOrEqualTo(1000);
  }

  @Test
  void outage_largeWindowBuildsUp_snapshotsHaveItUntilItIsArchived() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    bucket.fault = Fault.UNREACHABLE;
    for (int i = 0; i < 20; i++) {
      member.put("k", "v".repeat(1 << 20));
    }
    member.apply(batch -> {
      var unused = batch.compact(23);
    });
    member.run(1);
    assertThat(member.store.undoWindow().startInSnapshots()).isEqualTo(3);

    bucket.fault = Fault.NONE;
    member.run(20);

    assertThat(member.store.undoWindow().startInSnapshots()).isEqualTo(23);
  }

  @Test
  void outage_outlastsTheHistory_isReportedAsAGapAndEndsWithABase() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    bucket.fault = Fault.UNREACHABLE;
    for (int i = 0; i < 5; i++) {
      member.put("k", "lost");
      member.run(2);
    }
    assertThat(member.archiver.error()).endsWith("unreachable");
    assertThat(member.archiver.status().orElseThrow().ageMillis()).isGreaterThanOrEqualTo(10_000);
    member.apply(batch -> {
      var unused = batch.compact(8);
      batch.purge(8);
    });
    member.apply(batch -> {});
    bucket.fault = Fault.NONE;
    member.run(20);
    long last = member.put("k", "kept");
    member.run(2);

    assertThat(member.archiver.gaps()).isOne();
    assertThat(member.archiver.error()).isEmpty();
    assertThat(timeline().spans()).hasSize(2);
    assertThat(keysAt(last)).isEqualTo(keys(member));
    assertThatThrownBy(() -> keysAt(6))
        .hasMessageContainingAll("never archived", "--to-revision 4");
  }

  @Test
  void retention_exceeded_deletesOnlyWhatItsOwnNewerBasesReplace() throws IOException {
    open(2, SECOND, 1).put("other", "incarnation");
    opened.getLast().run(1);
    List<ObjectStore.Item> others = bucket.list("", "", 1000);
    ArchivedStore member = open(1, SECOND, 2);
    for (int i = 0; i < 40; i++) {
      member.put("k", "v");
      member.run(5);
    }

    assertThat(bucket.list("", "", 1000)).containsAll(others);
    assertThat(timeline().bases()).hasSize(2);
    long oldest = timeline().bases().getFirst().revision();
    assertThat(timeline().segments()).allMatch(it -> it.revision() >= oldest);
    assertThat(keysAt(oldest + 1)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void thirdMemberDiffersOrIsUnknown_retention_waitsUntilItAgrees(boolean isKnown)
      throws IOException {
    ArchivedStore member = open(1, SECOND, 1);
    Base first = timeline().bases().getFirst();
    Member third = isKnown ? member("c", "100") : Member.getDefaultInstance();
    member.members = List.of(member("a", "1"), member("b", "1"), third);
    member.put("k", "v");

    member.run(80);

    assertThat(timeline().bases()).hasSize(2).contains(first);
    assertThat(member.archiver.isPruningSuspended()).isTrue();
    member.members = List.of(member("a", "1"), member("b", "1"), member("c", "1"));
    member.run(20);
    assertThat(timeline().bases()).doesNotContain(first);
  }

  @Test
  void memberRestartsMoreOftenThanTheMinimumAge_retention_addsUpItsUptime() throws IOException {
    ArchivedStore member = open(1, SECOND, 1);
    Base first = timeline().bases().getFirst();
    Duration minAge = Duration.ofMinutes(3);

    for (int i = 0; i < 8; i++) {
      member.restart("", ArchivedStore.BASE_INTERVAL, minAge);
      member.put("k", "v");
      member.run(50);
    }

    assertThat(timeline().bases()).doesNotContain(first);
    assertThat(timeline().bases().getFirst().timeMillis())
        .isLessThanOrEqualTo(member.now().minus(minAge).toEpochMilli());
  }

  @Test
  void clockJumpsAheadAtEachRestart_retention_waitsForTheMinimumAge() throws IOException {
    ArchivedStore member = open(1, SECOND, 1);
    Base first = timeline().bases().getFirst();

    for (int i = 0; i < 4; i++) {
      member.clockError = member.clockError.plusDays(1);
      member.restart("", ArchivedStore.BASE_INTERVAL, HOUR);
      member.put("k", "v");
      member.run(20);
    }

    assertThat(timeline().bases()).hasSize(5).contains(first);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void agesAreDamagedOrTheMinimumAgeIsLowered_retention_startsOver(boolean isDamaged)
      throws IOException {
    ArchivedStore member = open(1, SECOND, 1);
    Base first = timeline().bases().getFirst();
    Duration minAge = Duration.ofSeconds(50);
    member.restart("", ArchivedStore.BASE_INTERVAL, isDamaged ? minAge : minAge.plusSeconds(1));
    member.put("k", "v");
    member.run(100);
    if (isDamaged) {
      Path ages = member.sources.agesFile();
      Files.writeString(ages, Files.readString(ages).replace(" ", " 9"));
    }

    member.restart("", ArchivedStore.BASE_INTERVAL, minAge);
    member.run(45);

    assertThat(timeline().bases()).contains(first);
    member.run(45); // until a base that it has written since then is old enough
    assertThat(timeline().bases()).doesNotContain(first);
  }

  @Test
  void objectsAreOlderThanTheTermHistory_retention_deletesThem() throws IOException {
    ArchivedStore member = open(1, SECOND, 2);
    Base first = timeline().bases().getFirst();
    member.restart("", ArchivedStore.BASE_INTERVAL, Duration.ZERO);
    member.put("k", "v");
    member.run(3);
    member.forgetEarlierTerms();

    for (int i = 0; i < 3; i++) {
      member.put("k", "v");
      member.run(65);
    }

    assertThat(timeline().bases()).hasSize(2).doesNotContain(first);
    long oldest = timeline().bases().getFirst().revision();
    assertThat(timeline().segments()).allMatch(it -> it.revision() >= oldest);
    assertThat(keysAt(timeline().lastRevision())).isEqualTo(keys(member));
  }

  /// The member's first term is 5, and its second begins at index 4.
  @ParameterizedTest
  @CsvSource({
    "5, 1, 9, 1", // a clone's, which has used the same term number
    "5, 1, 7, 4", // from before a rollback, when the term lasted longer
    "9, 2, 7, 2" // from before a rollback, in a term that this cluster has not reached
  })
  void foreignBaseIsOlderThanTheTermHistory_retention_keepsIt(
      long term, long termStart, int checksum, long index) throws IOException {
    ArchivedStore member = open(1, SECOND, 1);
    member.put("k", "v");
    member.put("k", "v");
    member.run(1);
    Base own = timeline().bases().getFirst();
    member.restart("", ArchivedStore.BASE_INTERVAL, Duration.ZERO);
    member.put("k", "v");
    member.run(3);
    member.forgetEarlierTerms();
    var position = new LogPosition(term, termStart, checksum, index);
    String foreign = timeline().pathOf(new Base(2, 0, 2, "other", position, own.content()));
    bucket.put(foreign, fileOf(own));

    member.run(130);

    assertThat(bucket.files.root().resolve(foreign)).exists();
    assertThat(member.archiver.status().orElseThrow().timeline()).isEqualTo("0000000000000001");
  }

  @Test
  void basesCannotBeStored_retention_deletesNothing() throws IOException {
    ArchivedStore member = open(1, Duration.ZERO, 1);
    Base only = timeline().bases().getFirst();
    member.put("k", "v");
    bucket.fault = Fault.UPLOADS_DISCARDED;

    member.run(70);

    assertThat(timeline().bases()).contains(only);
    assertThat(timeline().segments()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 20})
  void volumesRolledBack_archiving_startsAnotherTimeline(int writesBeforeItNotices)
      throws IOException {
    archiveRevisionsUpTo(10);
    List<ObjectStore.Item> real = bucket.list("", "", 1000);
    bucket.fault = Fault.UNREACHABLE;
    ArchivedStore rolledBack = open(1, SECOND, 1);
    rolledBack.restart("", ArchivedStore.BASE_INTERVAL, Duration.ZERO);
    IntStream.range(0, writesBeforeItNotices).forEach(i -> rolledBack.put("k", "diverged"));
    bucket.fault = Fault.NONE;

    rolledBack.run(130);

    assertThat(bucket.list(timeline().directory() + "/", "", 1000)).isEqualTo(real);
    assertThat(Timeline.listAll(bucket))
        .extracting(it -> it.name().split("-", -1)[0])
        .containsExactly("0000000000000001", "0000000000000001.2");
  }

  enum Damage {
    FLIPPED_BIT,
    TRUNCATED,
    MISSING,
    REPLACED_BY_ITS_NEIGHBOR
  }

  @ParameterizedTest
  @EnumSource
  void damagedSegment_restore_namesItAndOffersTheLastGoodPoint(Damage damage) throws IOException {
    archiveRevisionsUpTo(8);
    Segment victim = segmentTo(6);
    Path file = fileOf(victim);
    byte[] content = Files.readAllBytes(file);
    switch (damage) {
      case FLIPPED_BIT -> {
        content[content.length / 2] ^= 1;
        Files.write(file, content);
      }
      case TRUNCATED -> Files.write(file, Arrays.copyOf(content, content.length - 1));
      case MISSING -> Files.delete(file);
      case REPLACED_BY_ITS_NEIGHBOR ->
          Files.copy(fileOf(segmentTo(7)), file, StandardCopyOption.REPLACE_EXISTING);
    }

    assertThatThrownBy(() -> keysAt(8))
        .isInstanceOf(ArchiveException.class)
        .hasMessageContainingAll(Segment.namePrefix(6), victim.id(), "--to-revision 5");
    assertThat(keysAt(5)).hasSize(1);
  }

  @Test
  void plainSegmentNamedAsCompressed_restore_namesItAndOffersTheLastGoodPoint() throws IOException {
    ArchivedStore member =
        new ArchivedStore(directory.resolve("member"), bucket.files, 1, SECOND, 24);
    opened.add(member);
    member.run(3);
    long last = member.put("k", "v");
    member.run(1);
    Path file = fileOf(segmentTo(last));

    Files.move(file, Path.of(file + ArchiveObject.COMPRESSED_SUFFIX));

    assertThatThrownBy(() -> keysAt(last))
        .hasMessageContainingAll(file.getFileName() + ".zst", "--to-revision " + (last - 1));
  }

  @Test
  void objectsOfAnotherIncarnation_movedIntoTheTimeline_areRejected() throws IOException {
    archiveRevisionsUpTo(3);
    Path root = bucket.files.root();
    Files.move(root.resolve(timeline().directory()), root.resolve("0000000000000002"));

    assertThatThrownBy(() -> keysAt(3))
        .hasMessageContainingAll("bases/", "another revision or incarnation");
  }

  /// Two minutes stand for an hour. The store has 400 kB, and `percent` of it changes every hour.
  @ParameterizedTest
  @CsvSource({"0, 3, 3", "1, 3, 3", "10, 10, 15", "100, 48, 72"})
  void largeStore_threeDaysPass_basesFollowTheChangesAndOneToTwoDaysStay(
      int percent, int minBases, int maxBases) throws IOException {
    Duration hour = Duration.ofMinutes(2);
    SplittableRandom random = new SplittableRandom(percent);
    ArchivedStore member = open(1, SECOND, 24);
    for (int key = 0; key < 100; key++) {
      member.put("k" + key, "v".repeat(4_000));
    }
    member.run(70);
    member.restart(
        "", new BaseSchedule(hour, hour.multipliedBy(24), 100_000), hour.multipliedBy(6));
    bucket.uploadedBases = 0;

    for (int hours = 1; hours <= 72; hours++) {
      for (int i = 0; i < percent; i++) {
        member.put("k" + random.nextInt(100), "v".repeat(4_000));
      }
      if (percent > 0) {
        member.apply(batch -> batch.compact(member.store.currentRevision()));
      }
      member.run((int) hour.toSeconds());
      assertThat(timeline().bases()).hasSizeGreaterThan(1);
      if (hours > 30) {
        Instant oldest = Instant.ofEpochMilli(timeline().bases().getFirst().timeMillis());
        assertThat(Duration.between(oldest, member.now()))
            .isBetween(hour.multipliedBy(23), hour.multipliedBy(50));
      }
    }

    assertThat(bucket.uploadedBases).isBetween(minBases, maxBases);
    assertThat(timeline().spans()).hasSize(1);
    assertThat(keysAt(member.store.currentRevision())).isEqualTo(keys(member));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "B"})
  void featureLevelRises_nextBase_isCompressedAndBothAreRestored(String key) throws IOException {
    ArchivedStore member = open(1, SECOND, 24);
    member.featureLevel = FeatureLevel.INITIAL;
    member.restart(key, ArchivedStore.BASE_INTERVAL, HOUR);
    member.put("k", "before".repeat(10_000));
    member.run(70);
    Base plain = timeline().bases().getLast();
    List<StoredKeyValue> before = keys(member);

    member.featureLevel = FeatureLevel.COMPRESSED_BASES;
    member.put("k", "after");
    member.run(70);

    Base compressed = timeline().bases().getLast();
    assertThat(plain.name()).doesNotContain(".zst");
    assertThat(compressed.name()).contains(".db.zst");
    assertThat(compressed.content().bytes()).isLessThan(plain.content().bytes() / 10);
    assertThat(keysAt(plain.revision())).isEqualTo(before);
    assertThat(keysAt(compressed.revision())).isEqualTo(keys(member));
    assertThat(warnings).isEmpty();
  }

  @Test
  void baseMatchesItsChecksumButIsNotCompressed_restore_warnsAndUsesThePreviousOne()
      throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(70);
    Base real = timeline().bases().getLast();
    byte[] junk = new byte[100];
    String checksum = HexFormat.of().formatHex(Digests.sha256().digest(junk));
    var content = new ArchiveObject.Content(checksum, true, "", junk.length, 1L << 40);
    Base forged =
        new Base(real.revision(), real.timeMillis() + 1, 1, "h", real.position(), content);
    Files.write(fileOf(forged), junk);

    assertThat(keysAt(70)).isEqualTo(keys(member));
    assertThat(warnings).singleElement().asString().contains("cannot be decompressed");
  }

  @Test
  void damagedBase_restore_warnsAndUsesThePreviousOne() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(70);
    Base newest = timeline().bases().getLast();
    Files.write(fileOf(newest), new byte[(int) newest.content().bytes()]);

    assertThat(keysAt(70)).isEqualTo(keys(member));
    assertThat(warnings).singleElement().asString().contains(newest.name());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cloneOfAQuietCluster_sharesTheBucket_eachEndsUpWithItsOwnTimeline(boolean bothWrite)
      throws IOException {
    ArchivedStore production = open(1, SECOND, 1);
    Base original = timeline().bases().getFirst();
    ArchivedStore staging = open(1, SECOND, 1);
    staging.restart("", ArchivedStore.BASE_INTERVAL, HOUR);
    staging.put("k", "staging");
    staging.run(3);
    if (bothWrite) {
      production.put("k", "production");
      production.run(3);
      assertThat(Timeline.listAll(bucket)).as("before either has noticed").hasSize(2);
    }

    staging.run(200);
    production.run(30);

    assertThat(timeline().bases()).contains(original);
    assertThat(production.archiver.recentGap().orElseThrow()).contains("from a clone");
    for (ArchivedStore member : List.of(production, staging)) {
      selected = member.archiver.status().orElseThrow().timeline();
      assertThat(keysAt(timeline().lastRevision())).isEqualTo(keys(member));
    }
  }

  @Test
  void bucket_losesEverything_isNotRestorableAndGetsBasesWithBackoff() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    member.restart("", HOUR, HOUR);
    member.run(3);
    FileOperations.deleteTree(bucket.files.root());
    bucket.fault = Fault.UPLOADS_DISCARDED;

    member.run(600);

    assertThat(member.isRestorable()).isFalse();
    assertThat(bucket.uploadedBases).isBetween(3, 7);
    bucket.fault = Fault.NONE;
    member.run(600);
    assertThat(member.isRestorable()).isTrue();
    assertThat(keysAt(3)).isEqualTo(keys(member));
  }

  @Test
  void listing_isForbidden_isReportedAndStartsNoBase() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    member.restart("", HOUR, HOUR);
    member.run(3);
    bucket.fault = Fault.LISTING_FORBIDDEN;

    member.run(600);

    assertThat(member.isRestorable()).isFalse();
    assertThat(member.archiver.error()).isEqualTo("cannot list the archive: forbidden");
    assertThat(bucket.uploadedBases).isOne();
  }

  @Test
  void recipients_changedAndThenRemoved_newKeySufficesAndNoPlaintextFollows() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    member.restart("A", HOUR, HOUR);
    member.run(3);
    member.restart("B", HOUR, HOUR);
    member.run(3);
    long last = member.put("k", "v");
    member.run(2);
    assertThat(keysAt(last)).isEqualTo(keys(member));
    List<ArchiveObject> before = timeline().objects();

    member.restart("", HOUR, HOUR);
    member.put("k", "secret");
    member.run(10);

    assertThat(member.archiver.error()).contains("no --archive-recipients");
    assertThat(timeline().objects()).isEqualTo(before);
  }

  @Test
  void baseFromASlowClock_restoredToBeforeItsLastWrite_isNotTrusted() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    member.clockError = Duration.ofSeconds(-30);
    member.run(75);
    Instant before = member.now();
    member.run(3);
    member.put("k", "mistake");
    member.run(15);

    assertThat(timeline().bases().getLast().revision()).isEqualTo(4);
    assertThat(reader().times().pointAt(timeline(), before).revision()).isEqualTo(3);
  }

  @Test
  void idleCluster_newestBaseIsDatedInTheFuture_getsOneBasePerInterval() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    member.clockError = Duration.ofDays(1);
    member.run(75);
    member.clockError = Duration.ZERO;
    List<Base> before = timeline().bases();

    member.run((int) ArchivedStore.BASE_INTERVAL.toSeconds());

    assertThat(timeline().bases()).filteredOn(base -> !before.contains(base)).hasSize(1);
  }

  @Test
  void writeThroughASlowClock_restoredToJustBefore_isAmbiguous() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    member.run(40);
    Instant before = member.now();
    member.run(3);
    member.proposerError = Duration.ofSeconds(-30);
    member.put("k", "mistake");
    member.run(2);

    assertThatThrownBy(() -> reader().times().pointAt(timeline(), before))
        .hasMessageContaining("clocks disagree");
  }

  @Test
  void download_isCutOff_isRepeated() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    bucket.cutDownloads = 1;

    assertThat(keysAt(3)).isEqualTo(keys(member));
  }

  @Test
  void formerWriter_stopsAfterItsSuccessor_archivesTheLastWrite() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    member.isLeader = false;
    member.run(1);
    long last = member.put("k", "drained");

    var unused = member.archiver.stop();
    member.run(1);

    assertThat(keysAt(last)).isEqualTo(keys(member));
  }

  @Test
  void objects_movedToColdStorage_areNotRestorable() throws IOException {
    ArchivedStore member = archiveRevisionsUpTo(3);
    bucket.fault = Fault.COLD;

    member.run(20);

    assertThat(member.isRestorable()).isFalse();
  }

  @Test
  void onlyBases_restoredToBeforeALeaseWasRevoked_haveTheLease() throws IOException {
    ArchivedStore member = open(1, Duration.ZERO, 24);
    member.apply(batch -> batch.putLease(new LeaseRecord(7, 100, 0, 1)));
    member.run(70);
    Instant whileItExisted = member.now();
    member.apply(batch -> batch.removeLease(7));
    member.run(70);

    assertThat(restore(reader().times().pointAt(timeline(), whileItExisted), ReadTxn::leases))
        .hasSize(1);
  }

  @Test
  void bucket_hasAnotherArchiveBelowItsPrefix_doesNotListIt() throws IOException {
    archiveRevisionsUpTo(3);
    Base base = timeline().bases().getFirst();

    bucket.put("staging/" + timeline().pathOf(base), fileOf(base));

    assertThat(Timeline.listAll(bucket)).hasSize(1);
  }

  @Test
  void twoClones_leaveATimelineAtOnce_chooseDifferentOnes() throws IOException {
    archiveRevisionsUpTo(3);
    List<Timeline> listed = List.of(timeline());
    List<ArchivedStore> clones = List.of(open(1, SECOND, 1), open(1, SECOND, 1));
    clones.forEach(clone -> clone.restart("", HOUR, HOUR));

    assertThat(clones)
        .extracting(
            it -> new TimelineSelector(it.archiver.config(), it.sources).newTimeline(listed).name())
        .doesNotHaveDuplicates();
  }
}
