package io.kvorum.mvcc;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.KeyUsage;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The store has the keys `0000` to `4999`, each with a value of three bytes.
class UsageCursorTest {
  private static final int KEYS = 5_000;
  private static final int BLOCK_KEYS = 8;

  private static TestStore store;

  @BeforeAll
  static void fill(@TempDir Path directory) {
    store = TestStore.in(directory.resolve("db"), TestStore.SMALL.withTargetBlockKeys(BLOCK_KEYS));
    var _ =
        store.write(txn -> {
          for (int i = 0; i < KEYS; i++) {
            txn.put(key(i), copyFromUtf8("abc"), 0);
          }
        });
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static ByteString key(int number) {
    return copyFromUtf8("%04d".formatted(number));
  }

  private static KeyRange range(int from, int to) {
    return new KeyRange(key(from), to >= KEYS ? Optional.empty() : Optional.of(key(to)));
  }

  /// Returns the number of keys that were scanned.
  private static long measure(KeyRange range, Consumer<UsageCursor> body) {
    try (ReadTxn txn = store.store().read()) {
      return txn.measure(
          range,
          cursor -> {
            body.accept(cursor);
            return cursor.scannedKeys();
          });
    }
  }

  @Test
  void randomParts_measured_haveExactUsage() {
    Random random = new Random(38);
    for (int round = 0; round < 200; round++) {
      int start = random.nextInt(KEYS);
      int end = Math.min(KEYS, random.nextInt(start + 1, KEYS + 500));
      var _ =
          measure(
              range(start, end),
              cursor -> {
                for (int from = start; from < end; ) {
                  int to = from + random.nextInt(1, random.nextBoolean() ? 12 : 1_500);
                  int keys = Math.min(to, end) - from;
                  assertThat(cursor.peek()).contains(key(from));
                  assertThat(cursor.advancePast(range(from, to)))
                      .isEqualTo(new KeyUsage(keys, 7L * keys));
                  from = to;
                }
                assertThat(cursor.peek()).isEmpty();
              });
    }
  }

  @Test
  void largeParts_measured_scanLessThanOneBlockEach() {
    long scanned =
        measure(
            KeyRange.all(),
            cursor -> {
              for (int from = 0; from < KEYS; from += 101) {
                assertThat(cursor.advancePast(range(from, from + 101)).keys()).isPositive();
              }
            });

    assertThat(scanned).isLessThan(50 * BLOCK_KEYS * 2 / 3);
  }

  @Test
  void smallRange_measured_scansOnlyItsKeys() {
    KeyRange range = range(1_003, 1_006);

    assertThat(measure(range, cursor -> assertThat(cursor.advancePast(range).keys()).isEqualTo(3)))
        .isEqualTo(3);
  }
}
