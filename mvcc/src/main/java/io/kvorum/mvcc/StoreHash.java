package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.Family;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryScan;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CancellationException;

/// Computes hashes of a state (spec/mvcc.md §7) with one scan of the `latest` column family and one
/// of history. Hashes cover only client-visible data, so they are independent of what each member
/// has dropped or purged (mvcc-H1).
///
/// These are full scans, so they are interruptible and throw [CancellationException] on interrupt.
final class StoreHash {
  private static final long EVENTS_SALT = 0x51ed270bL;
  private static final byte[] FIRST = {};
  private static final List<Family> FACTS = List.of(Family.LEASE, Family.AUTH, Family.META);
  private static final int FIRST_FACT_KIND = 16;

  private final StateView view;
  private final StateRecord state;
  private final RecordHash hash = new RecordHash();

  StoreHash(StateView view, StateRecord state) {
    this.view = view;
    this.state = state;
  }

  /// Hashes the key-values that are live at `revision`, which must be in `[compacted, head]`. Can
  /// throw [io.kvorum.mvcc.rocks.HistoryGap].
  HashResult ofPairs(long revision) {
    long combined = RecordHash.mix(live(revision) ^ RecordHash.mix(revision));
    return new HashResult(fold(combined), state.compacted(), revision);
  }

  /// Like [#ofPairs], but also covers all uncompacted events up to `revision`.
  HashResult withEvents(long revision) {
    return new HashResult(fold(pairsAndEvents(revision)), state.compacted(), revision);
  }

  /// Hashes the entire store (mvcc-H4).
  int all() {
    long facts = 0;
    for (int i = 0; i < FACTS.size(); i++) {
      facts += sumOf(FACTS.get(i), FIRST_FACT_KIND + i);
    }
    return fold(RecordHash.mix(pairsAndEvents(state.head()) ^ RecordHash.mix(facts)));
  }

  private long pairsAndEvents(long revision) {
    long compacted = state.compacted();
    long events = 0;
    try (HistoryScan scan = new HistoryTable(view).scan(Math.max(compacted, 0) + 1, revision)) {
      for (HistoryEntry entry = scan.next(); entry != null; entry = scan.next()) {
        goOnUnlessInterrupted();
        events += hash.ofEvent(entry);
      }
    }
    return RecordHash.mix(live(revision) ^ RecordHash.mix(events + EVENTS_SALT))
        ^ RecordHash.mix(31 * revision + compacted);
  }

  /// Sums the hashes of the key-values live at `revision`, by summing the current ones and undoing
  /// later changes.
  private long live(long revision) {
    long live = sumOfLatest();
    try (HistoryScan scan = new HistoryTable(view).scan(revision + 1, state.head())) {
      for (HistoryEntry entry = scan.next(); entry != null; entry = scan.next()) {
        goOnUnlessInterrupted();
        live -= hash.of(entry.key(), entry.next()) - hash.of(entry.key(), entry.old());
      }
    }
    return live;
  }

  private long sumOfLatest() {
    long sum = 0;
    try (RowCursor rows = view.scan(Family.LATEST, FIRST, null)) {
      while (rows.isValid()) {
        goOnUnlessInterrupted();
        sum += hash.of(rows.key(), StoredRecord.parse(rows.value()));
        rows.next();
      }
    }
    return sum;
  }

  private long sumOf(Family family, int kind) {
    byte[] stateKey = KeyLayout.stateKey();
    long sum = 0;
    try (RowCursor rows = view.scan(family, FIRST, null)) {
      while (rows.isValid()) {
        byte[] key = rows.key();
        if (family != Family.META || !Arrays.equals(key, stateKey)) {
          sum += hash.ofRow(kind, key, rows.value());
        }
        rows.next();
      }
    }
    return sum;
  }

  private static void goOnUnlessInterrupted() {
    if (Thread.currentThread().isInterrupted()) {
      throw new CancellationException("interrupted while hashing");
    }
  }

  private static int fold(long value) {
    int folded = (int) (value >>> Integer.SIZE) ^ (int) value;
    return folded == 0 ? 1 : folded;
  }
}
