package io.kvorum.archive;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.archive.ArchivedStore.Bucket;
import io.kvorum.archive.ArchivedStore.Fault;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoreOptions;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Archives a store that gets one base a day, and damages the long chain that follows it.
@Tag("slow")
class LongChainIT implements ArchiveReader.Listener {
  private static final Duration DAY = Duration.ofDays(1);
  private static final int HOUR_SECONDS = 3_600;

  @TempDir private Path directory;
  private final List<String> warnings = new ArrayList<>();
  private Bucket bucket;

  @SuppressWarnings("NullAway.Init") // each test opens it with its own settings
  private ArchivedStore member;

  /// Everything that a restore must reproduce.
  private record State(long revision, long keys, List<Long> leases, List<ByteString> users) {
    static State of(MvccStore store) {
      try (ReadTxn txn = store.read()) {
        return new State(
            txn.currentRevision(),
            txn.liveHash(),
            txn.leases().stream().map(LeaseRecord::id).toList(),
            List.copyOf(txn.authRecords().keySet()));
      }
    }
  }

  enum Victim {
    BASE(plan -> plan.base()),
    FIRST_WITH_CHANGES(plan -> plan.segments().getFirst()),
    LAST_BUT_ONE(plan -> plan.segments().get(plan.segments().size() - 2));

    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    final Function<Timeline.Plan, ArchiveObject> selector;

    Victim(Function<Timeline.Plan, ArchiveObject> selector) {
      this.selector = selector;
    }
  }

  @BeforeEach
  void createBucket() {
    bucket = new Bucket(directory.resolve("bucket"));
  }

  @AfterEach
  void close() {
    member.close();
  }

  @Override
  public void onProgress(long bytes) {}

  @Override
  public void onWarning(String message) {
    warnings.add(message);
  }

  private void open(ObjectStore archive, String key) throws IOException {
    member = new ArchivedStore(directory.resolve("member"), archive, 1, Duration.ofSeconds(1), 24);
    member.restart(key, DAY, DAY);
    member.run(3);
  }

  private void writeEveryHalfMinute(int minutes) {
    for (int i = 0; i < 2 * minutes; i++) {
      member.put("k" + i % 7, "v" + i);
      member.run(30);
    }
  }

  private Timeline timeline() throws IOException {
    return Timeline.listAll(bucket.files).getFirst();
  }

  private Timeline.Plan planLatest() throws IOException {
    Timeline timeline = timeline();
    return timeline.plan(timeline.lastRevision(), timeline.endOf(timeline.lastRevision()));
  }

  private ArchiveReader reader() {
    return new ArchiveReader(
        bucket,
        ArchivedStore.DEFLATE,
        Optional.of(in -> {
          var _ = in.read(); // the letter that stands for the key
          return in;
        }));
  }

  private State restore(Timeline.Plan plan) throws IOException {
    Path scratch = Files.createTempDirectory(directory, "restored");
    var options = StoreOptions.defaults().withNativeBudgetBytes(64L << 20);
    var target = new ArchiveReader.Target(scratch.resolve("db"), options, scratch, false);
    MvccStore store = reader().restore(plan, target, this).store();
    try {
      return State.of(store);
    } finally {
      store.closeWithoutFlush();
      FileOperations.deleteTree(scratch);
    }
  }

  private State restoreAt(Instant time) throws IOException {
    Timeline.Point point = reader().times().pointAt(timeline(), time);
    return restore(timeline().plan(point.revision(), point));
  }

  /// Flips a bit in an object, or deletes it.
  private Closeable damage(ArchiveObject object, boolean deletes) throws IOException {
    Path file = bucket.files.root().resolve(timeline().pathOf(object));
    byte[] intact = Files.readAllBytes(file);
    if (deletes) {
      Files.delete(file);
    } else {
      byte[] flipped = intact.clone();
      flipped[flipped.length / 2] ^= 1;
      Files.write(file, flipped);
    }
    return () -> Files.write(file, intact);
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void hourOfWrites_restored_readsOneObjectForEveryFiveMinutes(boolean hasUndoWindow)
      throws IOException {
    open(bucket, "A");
    if (!hasUndoWindow) {
      member.store.undoWindow().trim(Long.MAX_VALUE, -1);
    }
    for (int minute = 0; minute < 60; minute++) {
      writeEveryHalfMinute(1);
      member.store.undoWindow().expireHolds();
      member.apply(batch -> batch.compact(member.store.currentRevision()));
    }
    bucket.downloads.set(0);

    assertThat(restore(planLatest())).isEqualTo(State.of(member.store));

    // The base, the merged segments, and the small ones of the last five minutes.
    assertThat(bucket.downloads).hasValueLessThanOrEqualTo(1 + 12 + 10);
    assertThat(bucket.uploadedBases).isOne();
  }

  @Test
  void storeFallsIdle_withoutAnUndoWindow_keepsNoHistoryForAMerge() throws IOException {
    open(bucket, "");
    member.store.undoWindow().trim(Long.MAX_VALUE, -1);
    writeEveryHalfMinute(2);
    long last = member.store.currentRevision();

    for (int minute = 0; minute < 12; minute++) {
      member.store.undoWindow().expireHolds();
      member.run(60);
    }
    member.apply(batch -> batch.compact(last));

    assertThat(member.store.undoWindow().start()).isEqualTo(last);
  }

  @Test
  void randomHistory_anySegmentBeforeTheLastMergeIsDamaged_everyRevisionIsRestored()
      throws IOException {
    var random = new SplittableRandom(Long.getLong("kvorum.seed", 1));
    open(bucket, "A");
    List<Instant> times = new ArrayList<>();
    List<State> states = new ArrayList<>();
    for (int step = 0; step < 120; step++) {
      for (int i = random.nextInt(3); i >= 0; i--) {
        change(random);
      }
      member.run(random.nextInt(3, 30));
      times.add(member.now().minusMillis(1));
      states.add(State.of(member.store));
      if (step == 50) {
        var _ = member.archiver.requestBase(member.store.appliedIndex());
        member.run(3);
      }
    }
    Segment lastMerged =
        planLatest().segments().stream()
            .filter(it -> it.revision() - it.afterRevision() > 3)
            .toList()
            .getLast();
    List<Segment> covered =
        timeline().segments().stream()
            .filter(it -> !it.startsChain() && it.revision() <= lastMerged.revision())
            .toList();

    for (int i = 0; i < 10; i++) {
      int step = random.nextInt(states.size());
      assertThat(restoreAt(times.get(step))).isEqualTo(states.get(step));
    }
    for (int i = 0; i < 24; i++) {
      // Every other victim is one that the restore of its own revision would have read.
      State wanted = i % 4 == 0 ? states.getLast() : states.get(random.nextInt(states.size()));
      Timeline.Point point = new Timeline.Point(wanted.revision(), 0);
      List<Segment> needed = new ArrayList<>(timeline().plan(point.revision(), point).segments());
      needed.retainAll(covered);
      List<Segment> victims = i % 2 == 0 && !needed.isEmpty() ? needed : covered;
      Segment victim = victims.get(random.nextInt(victims.size()));
      try (var _ = damage(victim, random.nextBoolean())) {
        assertThat(restore(timeline().plan(point.revision(), point)).keys())
            .as("revision %s without %s", point, victim.name())
            .isEqualTo(wanted.keys());
        assertThat(restore(planLatest())).as(victim.name()).isEqualTo(states.getLast());
      }
    }
  }

  private void change(SplittableRandom random) {
    long id = random.nextInt(1, 6);
    ByteString user = ByteString.copyFromUtf8("user" + id);
    State state = State.of(member.store);
    switch (random.nextInt(8)) {
      case 0 ->
          member.apply(batch -> {
            if (state.leases().contains(id)) {
              batch.removeLease(id);
            } else {
              batch.putLease(new LeaseRecord(id, 100, 0, member.store.appliedIndex() + 1));
            }
          });
      case 1 ->
          member.apply(batch -> {
            if (state.users().contains(user)) {
              batch.removeAuth(user);
            } else {
              batch.putAuth(user, user);
            }
          });
      default -> member.put("k" + random.nextInt(20), "v" + random.nextInt());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "BASE, false, false",
    "BASE, true, false",
    "FIRST_WITH_CHANGES, false, false",
    "FIRST_WITH_CHANGES, false, true",
    "FIRST_WITH_CHANGES, true, false",
    "LAST_BUT_ONE, false, false"
  })
  void neededObjectIsDamaged_anHourPasses_isReportedAndNoLongerNeeded(
      Victim victim, boolean deletes, boolean isDirectory) throws IOException {
    open(isDirectory ? bucket.files : bucket, "A");
    writeEveryHalfMinute(1);
    // An earlier base must not hide the loss of the newest.
    var _ = member.archiver.requestBase(member.store.appliedIndex());
    writeEveryHalfMinute(13);
    member.run(HOUR_SECONDS / 3);
    ArchiveObject object = victim.selector.apply(planLatest());
    assertThat(member.archiver.gaps()).isZero();

    var _ = damage(object, deletes);
    member.run(HOUR_SECONDS);

    assertThat(member.archiver.gaps()).isOne();
    assertThat(member.isRestorable()).isTrue();
    assertThat(planLatest().base().revision()).isEqualTo(member.store.currentRevision());
    assertThat(restore(planLatest())).isEqualTo(State.of(member.store));
    assertThat(warnings).isEmpty();
  }

  @Test
  void baseIsKnownToBeDamaged_retention_doesNotCountIt() throws IOException {
    member = new ArchivedStore(directory.resolve("member"), bucket, 1, Duration.ofSeconds(1), 2);
    member.restart("", DAY, Duration.ZERO);
    writeEveryHalfMinute(1);
    ArchiveObject.Base intact = timeline().bases().getFirst();
    var _ = member.archiver.requestBase(member.store.appliedIndex());
    writeEveryHalfMinute(1);

    var _ = damage(timeline().bases().getLast(), /* deletes= */ false);
    member.run(HOUR_SECONDS);

    assertThat(timeline().bases()).hasSize(3).contains(intact);
  }

  @Test
  void bucketForbidsReads_hoursPass_staysHealthyAndAsksOnceAMinuteAtMost() throws IOException {
    open(bucket, "");
    bucket.fault = Fault.READS_FORBIDDEN;

    writeEveryHalfMinute(20);
    member.run(HOUR_SECONDS);

    assertThat(bucket.downloads).hasValueBetween(1, 80);
    assertThat(member.isRestorable()).isTrue();
    assertThat(member.archiver.error()).isEmpty();
    assertThat(member.archiver.gaps()).isZero();
    assertThat(bucket.uploadedBases).isOne();
  }

  @Test
  void mergedSegmentsCannotBeUploaded_smallOnes_stillArchiveEveryWrite() throws IOException {
    open(bucket, "");
    bucket.fault = Fault.MERGED_SEGMENTS_LOST;

    writeEveryHalfMinute(12);

    assertThat(member.archiver.failures()).isEqualTo(2);
    assertThat(member.archiver.gaps()).isZero();
    assertThat(restore(planLatest())).isEqualTo(State.of(member.store));
  }
}
