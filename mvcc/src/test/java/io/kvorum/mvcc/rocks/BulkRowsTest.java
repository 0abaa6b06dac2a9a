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

/// Compares rows written through [BulkRows] with a sorted map, before and after completion.
class BulkRowsTest {
  private static final List<Family> FAMILIES = List.of(Family.LATEST, Family.DELETED, Family.LEASE);
  private static final int CHANGES = 30_000;
  private static final int KEYS = 8_000;
  private static final int LARGE_BYTES = 60_000;

  @TempDir private Path directory;
  private final Random random = new Random(7);
  private final Map<Family, Map<byte[], byte[]>> expected = new EnumMap<>(Family.class);

  @Test
  void randomRows_writtenInHundredsOfFiles_areThere() {
    writeAndCompare(100_000); // less than the large rows need
  }

  @Test
  void randomRows_writtenThousandsAtATime_areThere() {
    writeAndCompare(8_000_000);
  }

  private void writeAndCompare(long memoryBytes) {
    FAMILIES.forEach(family -> expected.put(family, new TreeMap<>(Arrays::compareUnsigned)));
    try (StateDb db = StateDb.open(directory, new StateDbOptions(16 << 20, directory));
        BulkRows rows = new BulkRows(db, memoryBytes)) {
      for (int i = 0; i < CHANGES; i++) {
        change(rows, i);
        Family family = FAMILIES.get(random.nextInt(FAMILIES.size()));
        byte[] key = key(random.nextInt(KEYS));
        assertThat(rows.get(family, key)).isEqualTo(rowsOf(family).get(key));
      }
      rows.finish();

      for (Family family : FAMILIES) {
        assertSame(db, family);
      }
    }
  }

  /// Adds rows in key order at first, then in random order.
  private void change(BulkRows rows, int number) {
    Family family = FAMILIES.get(random.nextInt(FAMILIES.size()));
    byte[] key = key(number < KEYS ? number : random.nextInt(KEYS));
    if (random.nextInt(10) == 0) {
      rows.remove(family, key);
      rowsOf(family).remove(key);
    } else {
      byte[] value = new byte[random.nextInt(1000) == 0 ? LARGE_BYTES : random.nextInt(40)];
      random.nextBytes(value);
      rows.put(family, key, value);
      rowsOf(family).put(key, value);
    }
  }

  private Map<byte[], byte[]> rowsOf(Family family) {
    return requireNonNull(expected.get(family));
  }

  private static byte[] key(int number) {
    return "key-%05d".formatted(number).getBytes(US_ASCII);
  }

  private void assertSame(StateDb db, Family family) {
    try (RowCursor cursor = db.scan(family, new byte[0], null, null)) {
      for (Map.Entry<byte[], byte[]> row : rowsOf(family).entrySet()) {
        assertThat(cursor.isValid()).isTrue();
        assertThat(cursor.key()).isEqualTo(row.getKey());
        assertThat(cursor.value()).isEqualTo(row.getValue());
        cursor.next();
      }
      assertThat(cursor.isValid()).isFalse();
    }
  }
}
