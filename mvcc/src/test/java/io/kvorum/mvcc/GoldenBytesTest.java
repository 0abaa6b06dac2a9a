package io.kvorum.mvcc;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RecordEncoder;
import io.kvorum.mvcc.rocks.RecordEncoder.ValueField;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.RevisionMetadata.Cause;
import io.kvorum.mvcc.rocks.SnapshotView;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateDbOptions;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the exact bytes of the example in spec/mvcc.md §2.5: grant 7; put a=x; put a=yy lease
/// 7; delete a; put a=z.
class GoldenBytesTest {
  private static final byte[] A = {'a'};
  private static final long TIME = 1_800_000_000_000L;
  private static final byte[] ATTACHMENT = HexFormat.of().parseHex("41000000000000000761");

  @TempDir private Path directory;
  private TestStore store;
  private Optional<StateDb> db = Optional.empty();

  @BeforeEach
  void grantAndFirstPut() {
    store = TestStore.in(directory);
    store.apply(batch -> batch.putLease(new LeaseRecord(7, 60, 0, 1)));
    store.put("a", "x");
  }

  @Test
  void firstPut_matchesRevision2Bytes() {
    try (SnapshotView view = closeAndView()) {
      assertThat(hex(view.get(ColumnFamily.LATEST, A))).isEqualTo("0102000000010178");
      assertThat(entry(view, 2)).isEqualTo("00000161080102000000010178");
    }
  }

  @Test
  void updateWithLease_matchesRevision3Bytes() {
    store.put("a", "yy", 7);

    try (SnapshotView view = closeAndView()) {
      assertThat(hex(view.get(ColumnFamily.LATEST, A)))
          .isEqualTo("0503000100020200000000000000077979");
      assertThat(entry(view, 3))
          .isEqualTo("013201611105030001000202000000000000000779790102000000010178");
      assertThat(hex(view.get(ColumnFamily.LEASE, ATTACHMENT))).isEqualTo("01");
    }
  }

  @Test
  void delete_matchesRevision4Bytes() {
    store.put("a", "yy", 7);
    store.delete("a");

    try (SnapshotView view = closeAndView()) {
      assertThat(view.get(ColumnFamily.LATEST, A)).isNull();
      assertThat(hex(view.get(ColumnFamily.DELETED, A))).isEqualTo("020400020003");
      assertThat(entry(view, 4))
          .isEqualTo("01650161060204000200030503000100020200000000000000077979");
      assertThat(view.get(ColumnFamily.LEASE, ATTACHMENT)).isNull();
    }
  }

  @Test
  void recreation_matchesRevision5Bytes() {
    store.put("a", "yy", 7);
    store.delete("a");
    store.put("a", "z");

    try (SnapshotView view = closeAndView()) {
      assertThat(hex(view.get(ColumnFamily.LATEST, A))).isEqualTo("010500000004017a");
      assertThat(view.get(ColumnFamily.DELETED, A)).isNull();
      assertThat(entry(view, 5)).isEqualTo("0165016108010500000004017a020400020003");
    }
  }

  @Test
  void recreation_countersMatchSpec() {
    store.put("a", "yy", 7);
    store.delete("a");
    store.put("a", "z");

    try (SnapshotView view = closeAndView()) {
      byte[] state = view.get(ColumnFamily.META, KeyLayout.stateKey());
      assertThat(hex(state))
          .isEqualTo(
              "03"
                  + fixed64(5) // applied index
                  + fixed64(3) // applied term
                  + fixed64(5) // current revision
                  + fixed64(-1) // compacted
                  + fixed64(50) // live bytes
                  + fixed64(1) // live keys
                  + fixed64(1) // leases
                  + fixed64(101) // cumulative history bytes
                  + fixed64(0) // history base
                  + fixed64(
                      new RecordHasher()
                          .hash(
                              A,
                              StoredRecord.parse(requireNonNull(view.get(ColumnFamily.LATEST, A)))))
                  + fixed64(0) // latest value ID
                  + fixed64(4) // latest delete
                  + fixed64(0) // latest revision time
                  + fixed64(0) // latest decrease in time
                  + fixed64(-1) // retained revision
                  + fixed64(0) // cumulative history bytes at the retained revision
                  + fixed64(0)); // not purged
      assertThat(hex(view.get(ColumnFamily.COUNT, new byte[0]))).isEqualTo("0102");
    }
  }

  @Test
  void revisionWithMetadata_isInTheFirstEntryAndInEachRecord() {
    store.apply(batch -> {
      WriteTxn txn = batch.beginWrite(new RevisionMetadata(TIME, "bob", Cause.REQUEST));
      txn.put(TestStore.bytes("b"), ByteString.EMPTY, 0);
      txn.put(TestStore.bytes("c"), ByteString.EMPTY, 0);
      txn.end();
    });

    try (SnapshotView view = closeAndView()) {
      assertThat(entry(view, 3))
          .isEqualTo(
              "0200" + "80a0f1c2b13403626f62" + "01621111030000000101" + "80a0f1c2b13403626f62");
      assertThat(hex(view.get(ColumnFamily.HISTORY, KeyLayout.historyKey(3, 1))))
          .isEqualTo("0000" + "01631111030100010101" + "80a0f1c2b13403626f62");
      assertThat(hex(view.get(ColumnFamily.META, KeyLayout.stateKey()))).contains(fixed64(TIME));
    }
  }

  @Test
  void leaseExpiry_hasItsOwnCause() {
    store.apply(batch -> {
      WriteTxn txn = batch.beginWrite(new RevisionMetadata(TIME, "", Cause.LEASE_EXPIRY));
      txn.deleteRange(TestStore.single("a"));
      txn.end();
    });

    try (SnapshotView view = closeAndView()) {
      assertThat(entry(view, 3))
          .isEqualTo("0732" + "80a0f1c2b13400" + "016106020300010002" + "0102000000010178");
    }
  }

  @Test
  void largeValue_overwritten_isStoredByReferenceAndReleased() {
    store.put("b", "\0".repeat(2048));
    store.put("b", "\0".repeat(2047));

    try (SnapshotView view = closeAndView()) {
      // ID 1, size 2,048, and the CRC-32C of as many zeros.
      assertThat(entry(view, 3)).isEqualTo("000001620e" + "09030000000101" + "018010" + "a489834f");
      assertThat(view.get(ColumnFamily.VALUE, HexFormat.of().parseHex("00" + fixed64(1))))
          .isEqualTo(new byte[2048]);
      assertThat(
              view.get(ColumnFamily.VALUE, HexFormat.of().parseHex("01" + fixed64(4) + fixed64(1))))
          .isEmpty();
      assertThat(view.get(ColumnFamily.VALUE, HexFormat.of().parseHex("00" + fixed64(2)))).isNull();
    }
  }

  @Test
  void sixtyFourthRecordOfAChain_encoded_pointsAtItselfTwice() {
    StoredRecord record =
        RecordEncoder.forRevision(2, 0, -1).encodePut(null, ValueField.inline(ByteString.EMPTY), 0);
    for (long main = 3; main <= 65; main++) {
      record =
          RecordEncoder.forRevision(main, 0, -1)
              .encodePut(record, ValueField.inline(ByteString.EMPTY), 0);
    }

    assertThat(hex(record.bytes())).isEqualTo("0141003f00404000000000");
  }

  /// Operators compare this hash between members, also during a rolling upgrade.
  @Test
  void wholeExample_hashed_matchesTheReleasedBuilds() {
    store.put("a", "yy", 7);
    store.delete("a");
    store.put("a", "z");
    store.compact(3);

    try (TestStore closing = store;
        ReadTxn txn = closing.store().read()) {
      assertThat(txn.hash()).isEqualTo(459_318_917);
    }
  }

  @AfterEach
  void close() {
    db.ifPresent(StateDb::close);
  }

  /// Closes the store, and reads what is on disk.
  private SnapshotView closeAndView() {
    store.close();
    StateDbOptions options =
        new StateDbOptions(16 << 20, StoreOptions.defaults().nativeLibraryDirectory());
    StateDb opened = StateDb.open(directory, options);
    db = Optional.of(opened);
    return opened.newSnapshotView();
  }

  private static String entry(SnapshotView view, long main) {
    return hex(view.get(ColumnFamily.HISTORY, KeyLayout.historyKey(main, 0)));
  }

  private static String fixed64(long value) {
    return HexFormat.of().toHexDigits(value);
  }

  private static String hex(byte @Nullable [] bytes) {
    return bytes == null ? "none" : HexFormat.of().formatHex(bytes);
  }
}
