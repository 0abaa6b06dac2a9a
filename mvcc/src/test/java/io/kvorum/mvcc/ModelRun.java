package io.kvorum.mvcc;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import io.kvorum.mvcc.LogScript.Entry;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyUsage;
import io.kvorum.mvcc.rocks.SnapshotView;
import io.kvorum.mvcc.rocks.StateRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Compares a real store with the naive model for one seed.
final class ModelRun implements AutoCloseable {
  private static final int MAX_BATCH_ENTRIES = 12;
  private static final int LOOKAHEAD_ENTRIES = 5;
  private static final int MAX_PINS = 3;
  private static final int BLOCK_TARGET = 4;
  private static final int REFERENCE_BATCH_ENTRIES = 500;
  private static final int MAX_UNDO_REVISIONS = 1_000;
  private static final int LEASES = LogScript.leases().length;

  private final SplittableRandom random;
  private final LogScript script;
  private final NaiveStore model = new NaiveStore();
  private final NaiveStore longerModel =
      new NaiveStore(); // compacts only beyond MAX_UNDO_REVISIONS
  private final boolean hasUndoWindow;
  private final ModelMember member;
  private final Path referenceDirectory;
  private final List<PinnedReader> pins = new ArrayList<>();

  // The model's responses to entries that may be replayed after a crash.
  private final NavigableMap<Long, Expected> responses = new TreeMap<>();
  private long operations;

  ModelRun(Path directory, long seed) {
    this.random = new SplittableRandom(seed ^ 0x5eed);
    this.script = new LogScript(seed);
    StoreOptions options =
        TestStore.SMALL
            .withTargetBlockKeys(BLOCK_TARGET)
            .withRecordCacheBytes(random.nextBoolean() ? 0 : 4_000)
            .withSpillThresholdBytes(random.nextBoolean() ? 300 : 1 << 20);
    this.hasUndoWindow = seed % 2 == 1;
    this.member =
        new ModelMember(
            directory.resolve("member"),
            hasUndoWindow ? options.withUndoWindow() : options,
            script);
    this.referenceDirectory = directory.resolve("twin");
  }

  /// A long-lived reader. It must keep seeing the same state at its own revision and at an older
  /// revision that was readable when it opened.
  private record PinnedReader(
      ReadTxn txn,
      NavigableMap<ByteString, StoredKeyValue> state,
      long pastRevision,
      NavigableMap<ByteString, StoredKeyValue> pastState,
      List<ChangeSet> pastEvents) {}

  private record Expected(List<Object> responses, List<ChangeSet> changes) {}

  /// Applies entries `1 … last` with injected faults and returns the number of operations.
  long runThrough(long last) {
    long index = 0;
    while (index < last) {
      index = Math.min(last, index + random.nextInt(1, MAX_BATCH_ENTRIES + 1));
      while (member.store().appliedIndex() < index) {
        applyNextBatch(index);
        injectFault(Math.min(last, index + LOOKAHEAD_ENTRIES));
      }
      checkReads();
    }
    checkFinalState();
    return operations;
  }

  private void applyNextBatch(long index) {
    long from = member.store().appliedIndex() + 1;
    long to = Math.min(index, from + random.nextInt(MAX_BATCH_ENTRIES));
    List<List<Object>> expectedResponses = new ArrayList<>();
    List<ChangeSet> expectedChanges = new ArrayList<>();
    for (long i = from; i <= to; i++) {
      Expected expected = responses.computeIfAbsent(i, this::applyToModel);
      expectedResponses.add(expected.responses());
      expectedChanges.addAll(expected.changes());
    }
    ModelMember.BatchResult batchResult = member.applyThrough(to);
    if (!batchResult.responses().equals(expectedResponses)) {
      assertThat(batchResult.responses())
          .as("entries %d to %d", from, to)
          .isEqualTo(expectedResponses);
    }
    if (!batchResult.changes().equals(expectedChanges)) {
      assertThat(batchResult.changes()).as("events %d to %d", from, to).isEqualTo(expectedChanges);
    }
    responses.headMap(member.store().durableIndex(), true).clear();
  }

  private Expected applyToModel(long index) {
    Entry entry = script.entry(index);
    operations += entry instanceof Entry.Txn(var ops) ? ops.size() : 1;
    long head = model.currentRevision();
    var _ =
        longerModel.apply(
            entry instanceof Entry.Compact ? new Entry.Compact(false, MAX_UNDO_REVISIONS) : entry);
    List<Object> seen = model.apply(entry, script.metadata(index));
    return new Expected(
        seen, model.currentRevision() > head ? model.eventsFrom(head + 1) : List.of());
  }

  /// Injects a fault that must not change any response.
  ///
  /// @param batchEnd the last entry of an interrupted batch. It must be in the log, because only
  ///   replay accounts for the values that such a batch has spilled (mvcc-W3)
  private void injectFault(long batchEnd) {
    switch (random.nextInt(2000)) {
      case 0, 1, 2 -> crash();
      case 3 -> {
        releasePins();
        member.crashInsideBatch(batchEnd);
      }
      case 4, 5 -> {
        releasePins();
        member.restart();
      }
      case 6, 7, 8, 9, 10, 11 -> member.compactPhysically();
      case 12, 13, 14, 15 -> member.store().flush();
      default -> injectMinorFault(batchEnd);
    }
  }

  private void injectMinorFault(long batchEnd) {
    switch (random.nextInt(60)) {
      case 0 -> member.dropDeadRows(random);
      case 1, 2, 3, 4 -> member.offerPurge(randomKeys());
      case 5 -> member.abandonBatch(batchEnd);
      case 6, 7 -> acquirePin();
      case 8 -> member.purgeSomeValues(random);
      case 9 -> trimUndoWindow();
      case 10, 11, 12, 13 -> member.prefetch();
      default -> {}
    }
  }

  private void trimUndoWindow() {
    if (hasUndoWindow) {
      long start = model.compacted() - random.nextInt(MAX_UNDO_REVISIONS / 4);
      member.store().undoWindow().trim(start, -1);
    }
  }

  /// Reads all keys, and the changes to one, at a revision that may have been compacted.
  private void checkRetained(ReadTxn txn) {
    long oldest = Math.max(1, Math.max(txn.retainedRevision(), longerModel.compacted()));
    long revision =
        random.nextBoolean() ? oldest : random.nextLong(oldest, model.currentRevision() + 1);
    Map<ByteString, StoredKeyValue> state = new HashMap<>();
    for (Optional<ByteString> next = Optional.of(ByteString.EMPTY); next.isPresent(); ) {
      next =
          txn.versions()
              .scanKeys(
                  new KeyRange(next.get(), Optional.empty()),
                  0,
                  key -> {
                    key.at(revision).ifPresent(version -> state.put(key.key(), version.load()));
                    key.current()
                        .ifPresent(live ->
                            assertThat(live.origin())
                                .isEqualTo(model.metadata(live.modRevision())));
                    return true;
                  });
    }
    assertThat(state).as("keys at %d", revision).isEqualTo(longerModel.stateAt(revision));

    ByteString key = script.keys().get(random.nextInt(script.keys().size()));
    List<Long> changes = new ArrayList<>();
    for (Optional<StoredVersion> change = txn.versions().chain(key).lastChange();
        change.isPresent() && change.get().modRevision() > revision;
        change = change.get().previous()) {
      changes.addFirst(change.get().modRevision());
    }
    assertThat(changes)
        .as("changes to %s after %d", key, revision)
        .isEqualTo(
            longerModel.eventsFrom(revision + 1).stream()
                .flatMap(set -> set.changes().stream())
                .filter(change -> change.keyValue().key().equals(key))
                .map(change -> change.keyValue().modRevision())
                .toList());
  }

  private void crash() {
    releasePins();
    member.crash();
  }

  private List<byte[]> randomKeys() {
    List<byte[]> keys = new ArrayList<>();
    for (ByteString key : script.keys()) {
      if (random.nextBoolean()) {
        keys.add(key.toByteArray());
      }
    }
    return keys;
  }

  private void acquirePin() {
    if (pins.size() == MAX_PINS) {
      pins.removeFirst().txn().close();
    }
    if (isCaughtUp()) {
      long past = random.nextLong(Math.max(1, model.compacted()), model.currentRevision() + 1);
      pins.add(
          new PinnedReader(
              member.store().read(),
              model.stateAt(model.currentRevision()),
              past,
              model.stateAt(past),
              model.eventsFrom(past)));
    }
  }

  private void releasePins() {
    for (PinnedReader pin : pins) {
      pin.txn().close();
    }
    pins.clear();
  }

  private boolean isCaughtUp() {
    return member.store().currentRevision() == model.currentRevision();
  }

  private void checkUsage(ReadTxn txn, KeyRange range) {
    assertThat(txn.usage(range))
        .isEqualTo(new KeyUsage(txn.count(range, 0), model.liveBytes(range)));
  }

  private void checkReads() {
    long compacted = model.compacted();
    long oldest = Math.max(1, compacted);
    long revision = random.nextLong(oldest, model.currentRevision() + 1);
    try (ReadTxn txn = member.store().read()) {
      checkRange(txn, revision);
      checkRange(txn, random.nextInt(4) == 0 ? oldest : 0);
      assertThat(txn.metadata(revision)).isEqualTo(model.metadata(revision));
      checkUsage(txn, script.range(random));
      if (random.nextInt(8) == 0) {
        checkRetained(txn);
        checkRejections(txn, compacted);
        checkCursor(txn, revision);
        checkPages(txn, revision);
        assertThat(txn.hash()).isEqualTo(model.hash(txn.pinnedState().view()));
      }
      if (random.nextInt(8) == 0) {
        checkHistory(txn, model, Math.max(2, random.nextInt(3) == 0 ? oldest : revision));
      }
      // Only the events at the start of the undo window can lack their previous values.
      long intact = Math.max(1, Math.max(txn.retainedRevision(), longerModel.compacted())) + 1;
      if (intact < compacted && random.nextInt(32) == 0) {
        checkHistory(txn, longerModel, random.nextLong(intact, compacted));
      }
      if (random.nextInt(32) == 0) {
        assertThat(txn.hashKv(revision))
            .isEqualTo(new HashResult(model.hashKv(revision), compacted, revision));
        checkNotAltered();
      }
    }
    checkPins();
  }

  private void checkRange(ReadTxn txn, long revision) {
    RangeQuery query = script.query(random);
    RangeResult expected = model.read(query, revision == 0 ? model.currentRevision() : revision);
    RangeResult actual = txn.range(query, revision);
    if (!actual.equals(expected)) {
      assertThat(actual)
          .as("%s at %d of [%d, %d]", query, revision, model.compacted(), model.currentRevision())
          .isEqualTo(expected);
    }
  }

  private void checkRejections(ReadTxn txn, long compacted) {
    RangeQuery query = RangeQuery.all(KeyRange.all());
    assertThat(resultOf(txn, query, model.currentRevision() + 1))
        .isEqualTo(RevisionOutOfRangeException.Kind.FUTURE);
    if (compacted > 1) {
      assertThat(resultOf(txn, query, compacted - 1))
          .isEqualTo(RevisionOutOfRangeException.Kind.COMPACTED);
    }
    if (txn.retainedRevision() > 1) {
      try {
        txn.history(RangeSet.ALL, txn.retainedRevision() - 1, 10, 1000);
        throw new AssertionError("history below the undo window");
      } catch (RevisionOutOfRangeException refused) {
        assertThat(refused.kind()).isEqualTo(RevisionOutOfRangeException.Kind.COMPACTED);
      }
    }
  }

  private static Object resultOf(ReadTxn txn, RangeQuery query, long revision) {
    try {
      return txn.range(query, revision);
    } catch (RevisionOutOfRangeException refused) {
      return refused.kind();
    }
  }

  private void checkCursor(ReadTxn txn, long revision) {
    RangeQuery query = RangeQuery.all(script.range(random)).withLimit(random.nextInt(0, 12));
    RangeResult expected = model.read(query, revision);
    RangeCursor cursor = txn.cursor(query, revision);
    List<StoredKeyValue> kvs = new ArrayList<>();
    while (!cursor.isExhausted()) {
      kvs.addAll(cursor.next(random.nextInt(1, 5), random.nextInt(1, 40)));
    }
    assertThat(new RangeResult(kvs, cursor.isTruncated(), cursor.count())).isEqualTo(expected);
  }

  /// Reads ranges with the same end and ever later starts, whose counts build on each other.
  private void checkPages(ReadTxn txn, long revision) {
    Optional<ByteString> end = script.range(random).end();
    for (ByteString start : script.keys().stream().sorted(KEY_ORDER).toList()) {
      if (random.nextInt(3) == 0) {
        RangeQuery page = RangeQuery.all(new KeyRange(start, end)).withLimit(1);
        assertThat(txn.range(page, revision))
            .as("%s at %d", page, revision)
            .isEqualTo(model.read(page, revision));
      }
    }
  }

  private void checkHistory(ReadTxn txn, NaiveStore reference, long from) {
    List<ChangeSet> all = reference.eventsFrom(from);
    checkSlices(txn, from, all, List.of(KeyRange.all()));
    checkSlices(
        txn,
        from,
        all,
        Stream.generate(() -> script.range(random)).limit(random.nextInt(1, 4)).toList());
    if (!all.isEmpty()) {
      List<Change> first = all.getFirst().changes();
      int sub = random.nextInt(first.size() + 1);
      List<Change> visited = new ArrayList<>();
      txn.forEachEvent(
          new Revision(from, sub), from, PrevKvMode.INCLUDE, it -> visited.add(it.change().get()));
      assertThat(visited).as("from %d.%d", from, sub).isEqualTo(first.subList(sub, first.size()));
    }
  }

  private void checkSlices(ReadTxn txn, long from, List<ChangeSet> all, List<KeyRange> ranges) {
    List<ChangeSet> expected = NaiveStore.only(ranges, all);
    List<ChangeSet> actual = new ArrayList<>();
    long next = from;
    while (next <= txn.currentRevision()) {
      HistorySlice slice =
          txn.history(RangeSet.of(ranges), next, random.nextInt(1, 40), random.nextInt(1, 5000));
      assertThat(slice.nextRevision()).isGreaterThan(next);
      actual.addAll(slice.changes());
      next = slice.nextRevision();
    }
    if (!actual.equals(expected)) {
      assertThat(actual).as("history from %d", from).isEqualTo(expected);
    }
  }

  /// Case 19: after a compaction, an older pin still serves its own revision. It rejects explicit
  /// compacted revisions rather than returning wrong data.
  private void checkPins() {
    for (PinnedReader pin : pins) {
      RangeQuery query = script.query(random);
      assertThat(pin.txn().range(query, 0)).isEqualTo(NaiveStore.evaluate(pin.state(), query));
      long revision = Math.max(1, pin.txn().currentRevision() - random.nextInt(6));
      Object expected =
          revision < model.compacted()
              ? RevisionOutOfRangeException.Kind.COMPACTED
              : model.read(query, revision);
      assertThat(resultOf(pin.txn(), query, revision)).isEqualTo(expected);
      checkRacingRead(pin, query);
    }
  }

  /// Cases 20, 21: compaction and file deletion can race with a read that has already validated its
  /// revision. The read must either return correct data or fail.
  private void checkRacingRead(PinnedReader pin, RangeQuery query) {
    long revision = pin.pastRevision();
    HistoricalKeySpace keys =
        pin.txn().pinnedState().historicalKeys(Revision.endOf(revision), CachePolicy.FILL);
    try {
      RangeResult result = pin.txn().readChecked(revision, () -> RangeReader.read(keys, query));
      assertThat(result).isEqualTo(NaiveStore.evaluate(pin.pastState(), query));
    } catch (RevisionOutOfRangeException refused) {
      assertThat(revision).isLessThan(model.compacted());
    }
    HistoryReader reader =
        new HistoryReader(
            pin.txn().pinnedState().view(), pin.txn().pinnedState().state(), RangeSet.ALL);
    try {
      HistorySlice slice =
          pin.txn().readChecked(revision, () -> reader.readSlice(revision, 1 << 20, 1 << 20));
      assertThat(slice.changes()).isEqualTo(pin.pastEvents());
    } catch (RevisionOutOfRangeException refused) {
      assertThat(revision).isLessThan(model.compacted());
    }
  }

  /// Verifies the counters, compares the state after a final restart with the model, and compares
  /// the stored bytes with those of a fault-free member.
  private void checkFinalState() {
    releasePins();
    member.restart();
    checkCounters();
    member.store().undoWindow().trim(Long.MAX_VALUE, Long.MAX_VALUE);
    member.store().newBatch().commit(member.store().appliedIndex(), 3);
    member.compactPhysically();
    assertThat(RowDump.of(member.store(), ColumnFamily.RETIRED)).isEmpty();
    assertThat(RowDump.largeValueCount(member.store())).isEqualTo(model.reachableLargeValues());
    compareWithReference();
    for (long revision = Math.max(1, model.compacted());
        revision <= model.currentRevision();
        revision++) {
      try (ReadTxn txn = member.store().read()) {
        RangeQuery query = RangeQuery.all(KeyRange.all());
        assertThat(txn.range(query, revision)).isEqualTo(model.read(query, revision));
        assertThat(txn.metadata(revision)).isEqualTo(model.metadata(revision));
      }
    }
  }

  private void compareWithReference() {
    StoreOptions options = TestStore.SMALL.withTargetBlockKeys(BLOCK_TARGET);
    try (ModelMember reference = new ModelMember(referenceDirectory, options, script)) {
      long last = member.store().appliedIndex();
      while (reference.store().appliedIndex() < last) {
        reference.applyThrough(
            Math.min(last, reference.store().appliedIndex() + REFERENCE_BATCH_ENTRIES));
      }
      reference.compactPhysically();
      if (!hasUndoWindow) { // otherwise, the chains are longer (mvcc-K1)
        assertThat(RowDump.deterministic(member.store()))
            .isEqualTo(RowDump.deterministic(reference.store()));
      }
      assertThat(member.store().stateHash()).isEqualTo(reference.store().stateHash());
    }
  }

  private void checkCounters() {
    assertThat(member.store().currentRevision()).isEqualTo(model.currentRevision());
    assertThat(member.store().compactedRevision()).isEqualTo(model.compacted());
    try (ReadTxn txn = member.store().read()) {
      StateRecord state = txn.pinnedState().state();
      assertThat(state.logicalBytes()).isEqualTo(model.logicalBytes(LEASES));
      assertThat(state.liveKeyCount()).isEqualTo(model.liveKeys());
      assertThat(txn.count(KeyRange.all(), 0)).isEqualTo(model.liveKeys());
      long sum = 0;
      try (LiveKeyIterator rows =
          txn.pinnedState().currentKeys(CachePolicy.FILL).iterator(KeyRange.all())) {
        while (rows.next()) {
          sum += new RecordHasher().hash(rows.key(), rows.record());
        }
      }
      assertThat(state.liveHashSum()).isEqualTo(sum);
    }
    checkNotAltered();
  }

  /// Checks that the scrub would find nothing (mvcc-H6).
  private void checkNotAltered() {
    assertThat(member.store().hasIntactMetadata()).isTrue();
    try (SnapshotView rows = member.store().database().newSnapshotView()) {
      assertThat(new CheckpointVerifier(rows, () -> {}).findAlteration()).isEmpty();
    }
  }

  @Override
  public void close() {
    releasePins();
    member.close();
  }
}
