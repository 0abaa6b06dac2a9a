package io.kvorum.mvcc.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.RecordEncoder.ValueField;
import java.util.Arrays;
import java.util.HexFormat;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/// Tests row validation on decode (spec/mvcc.md §2, §12). Truncated or extended rows and unknown
/// flags must always be reported as corruption.
class RowDecodingTest {
  private static final byte[] KEY = KeyLayout.historyKey(5, 0);

  @Test
  void liveRecord_truncatedBeforeItsValue_isCorrupt() {
    StoredRecord record = longChain(new byte[0]);

    for (int size = 0; size < record.encodedSize(); size++) {
      byte[] truncated = Arrays.copyOf(record.bytes(), size);
      assertCorrupt(() -> StoredRecord.parse(truncated));
    }
  }

  @Test
  void tombstone_truncatedOrExtended_isCorrupt() {
    StoredRecord tombstone =
        RecordEncoder.forRevision(70, 1, -1).encodeDelete(longChain(new byte[] {1}));

    for (int size = 0; size <= tombstone.encodedSize() + 1; size++) {
      byte[] truncated = Arrays.copyOf(tombstone.bytes(), size);
      if (size != tombstone.encodedSize()) {
        assertCorrupt(() -> StoredRecord.parse(truncated));
      }
    }
  }

  @Test
  void entry_truncatedAtEveryByte_isCorruptOrHasAShorterOldValue() {
    byte[] entry =
        parseHex(
            "03860180a0f1c2b13403626f6201611105030001000202000000000000000779790102000000010178");
    byte[] key = KeyLayout.historyKey(3, 0);

    for (int size = 0; size < entry.length; size++) {
      byte[] truncated = Arrays.copyOf(entry, size);
      if (size == entry.length - 1) {
        // The last byte is the old record's value, whose length is implicit.
        StoredRecord old = HistoryEntry.parse(key, truncated).oldRecord();
        assertThat(old).isNotNull();
      } else {
        assertCorrupt(() -> HistoryEntry.parse(key, truncated));
      }
    }
  }

  @Test
  void state_truncatedAtEveryByteOrExtended_isCorrupt() {
    byte[] state = StateRecord.EMPTY.encode();

    for (int size = 0; size <= state.length + 1; size++) {
      byte[] truncated = Arrays.copyOf(state, size);
      if (size != state.length) {
        assertCorrupt(() -> StateRecord.parse(truncated));
      }
    }
  }

  @Test
  void unknownFlags_decoded_areRejected() {
    assertCorrupt(() -> StoredRecord.parse(parseHex("0902000000010178")));
    assertCorrupt(() -> StoredRecord.parse(parseHex("0002000000010178")));
    assertCorrupt(() -> StoredRecord.parse(parseHex("0302000000010178")));
    assertCorrupt(() -> StoredRecord.parse(parseHex("060400020003")));
    assertCorrupt(() -> HistoryEntry.parse(KEY, parseHex("08420161080105000000010178")));
    // Metadata in an entry that is not the first of its revision.
    assertCorrupt(() ->
        HistoryEntry.parse(KeyLayout.historyKey(5, 1), parseHex("024207000161080105010001010178")));
    assertCorrupt(() -> StateRecord.parse(parseHex("04")));
  }

  @Test
  void numbersOutOfRange_decoded_areRejected() {
    // The numbers are an ordinal of 0, a creation before revision 0, a varint of 11 bytes, and a
    // varint that is longer than necessary.
    assertCorrupt(() -> StoredRecord.parse(parseHex("01020000000001")));
    assertCorrupt(() -> StoredRecord.parse(parseHex("01020003000101")));
    assertCorrupt(() -> StoredRecord.parse(parseHex("01ffffffffffffffffffff0100000101")));
    assertCorrupt(() -> StoredRecord.parse(parseHex("01820000000001")));
  }

  @Test
  void entryOfAnotherRevision_decoded_isRejected() {
    byte[] entry = parseHex("00420161080102000000010178");

    assertThat(HistoryEntry.parse(KeyLayout.historyKey(2, 0), entry).cumulativeSize())
        .isEqualTo(66);
    assertCorrupt(() -> HistoryEntry.parse(KeyLayout.historyKey(3, 0), entry));
    assertCorrupt(() -> HistoryEntry.parse(new byte[] {1}, entry));
  }

  @Test
  void everyRecordOfLongChain_roundTrips() {
    StoredRecord record =
        RecordEncoder.forRevision(2, 3, -1)
            .encodePut(null, ValueField.inline(ByteString.copyFrom(new byte[] {7})), 9);
    for (int i = 3; i < 600; i++) {
      RecordEncoder at = RecordEncoder.forRevision(i, i % 5, -1);
      StoredRecord next =
          record.isLive() && i % 7 == 0
              ? at.encodeDelete(record)
              : at.encodePut(
                  record,
                  ValueField.inline(ByteString.copyFrom(new byte[i % 4])),
                  i % 3 == 0 ? -i : 0);
      StoredRecord decoded = StoredRecord.parse(next.bytes());

      assertThat(decoded.ordinal()).isEqualTo(i - 1);
      assertThat(decoded.modRevision()).isEqualTo(i);
      assertThat(decoded.pointers().levels()).isEqualTo(StoredRecord.levels(i - 1));
      assertThat(decoded.isLive() ? decoded.lease() : 0)
          .isEqualTo(next.isLive() && i % 3 == 0 ? -i : 0);
      record = decoded;
    }
  }

  private static StoredRecord longChain(byte[] bytes) {
    ByteString value = ByteString.copyFrom(bytes);
    StoredRecord record =
        RecordEncoder.forRevision(2, 0, -1).encodePut(null, ValueField.inline(value), -2);
    for (long main = 3; main <= 65; main++) {
      record =
          RecordEncoder.forRevision(main, 0, -1).encodePut(record, ValueField.inline(value), -2);
    }
    return record;
  }

  private static byte[] parseHex(String hex) {
    return HexFormat.of().parseHex(hex);
  }

  private static void assertCorrupt(ThrowingCallable decode) {
    assertThatThrownBy(decode)
        .isInstanceOf(StorageException.class)
        .satisfies(e ->
            assertThat(((StorageException) e).kind()).isEqualTo(StorageException.Kind.CORRUPTION));
  }
}
