package io.kvorum.mvcc.rocks;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares rows written through [BulkRowWriter] with a sorted map, before and after completion.
class BulkRowWriterTest {
  private static final List<ColumnFamily> FAMILIES =
      List.of(ColumnFamily.LATEST, ColumnFamily.DELETED, ColumnFamily.LEASE);
  private static final int CHANGES = 30_000;
  private static final int KEYS = 8_000;
  private static final int LARGE_BYTES = 60_000;

  @TempDir private Path directory;
  private final Random random = new Random(7);
  private final Map<ColumnFamily, Map<byte[], byte[]>> expected = new EnumMap<>(ColumnFamily.class);

  @Test
  void randomRows_writtenInHundredsOfFiles_areReadBack() {
    writeAndCompare(100_000); // less than the large rows need
  }

  @Test
  void randomRows_writtenThousandsAtATime_areReadBack() {
    writeAndCompare(8_000_000);
  }

  private void writeAndCompare(long memoryBytes) {
    FAMILIES.forEach(
        columnFamily -> expected.put(columnFamily, new TreeMap<>(Arrays::compareUnsigned)));
    try (StateDb db = StateDb.open(directory, new StateDbOptions(16 << 20, directory));
        BulkRowWriter rows = new BulkRowWriter(db, memoryBytes)) {
      for (int i = 0; i < CHANGES; i++) {
        change(rows, i);
        ColumnFamily columnFamily = FAMILIES.get(random.nextInt(FAMILIES.size()));
        byte[] key = key(random.nextInt(KEYS));
        assertThat(rows.get(columnFamily, key)).isEqualTo(rowsOf(columnFamily).get(key));
      }
      rows.finish();

      for (ColumnFamily columnFamily : FAMILIES) {
        assertSame(db, columnFamily);
      }
    }
  }

  /// Adds rows in key order at first, then in random order.
  private void change(BulkRowWriter rows, int number) {
    ColumnFamily columnFamily = FAMILIES.get(random.nextInt(FAMILIES.size()));
    byte[] key = key(number < KEYS ? number : random.nextInt(KEYS));
    if (random.nextInt(10) == 0) {
      rows.remove(columnFamily, key);
      rowsOf(columnFamily).remove(key);
    } else {
      byte[] value = new byte[random.nextInt(1000) == 0 ? LARGE_BYTES : random.nextInt(40)];
      random.nextBytes(value);
      rows.put(columnFamily, key, value);
      rowsOf(columnFamily).put(key, value);
    }
  }

  private Map<byte[], byte[]> rowsOf(ColumnFamily columnFamily) {
    return requireNonNull(expected.get(columnFamily));
  }

  private static byte[] key(int number) {
    return "key-%05d".formatted(number).getBytes(US_ASCII);
  }

  private void assertSame(StateDb db, ColumnFamily columnFamily) {
    try (RowCursor cursor = db.scan(columnFamily, new byte[0], null, null)) {
      for (Map.Entry<byte[], byte[]> row : rowsOf(columnFamily).entrySet()) {
        assertThat(cursor.isValid()).isTrue();
        assertThat(cursor.key()).isEqualTo(row.getKey());
        assertThat(cursor.value()).isEqualTo(row.getValue());
        cursor.next();
      }
      assertThat(cursor.isValid()).isFalse();
    }
  }
}
