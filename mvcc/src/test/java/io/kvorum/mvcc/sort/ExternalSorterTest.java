package io.kvorum.mvcc.sort;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.kvorum.mvcc.sort.ExternalSorter.Row;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExternalSorterTest {
  @TempDir private Path directory;

  private ExternalSorter newSorter(int bufferBytes) throws IOException {
    return new ExternalSorter(
        directory.resolve("spool"), bufferBytes, Channels::newOutputStream, _ -> {});
  }

  /// Returns keys that are often equal, or differ only in their length or after eight bytes.
  private static byte[] randomKey(Random random, int sharedBytes) {
    byte[] key = new byte[sharedBytes + random.nextInt(12)];
    for (int i = sharedBytes; i < key.length; i++) {
      key[i] = (byte) (random.nextInt(6) == 0 ? 128 * random.nextInt(2) + 1 : 0);
    }
    return key;
  }

  private static String format(Row row) {
    return HexFormat.of().formatHex(row.key()) + "=" + HexFormat.of().formatHex(row.payload());
  }

  private static List<String> readAll(ExternalSorter sorter) throws IOException {
    List<String> rows = new ArrayList<>();
    ExternalSorter.Merge merge = sorter.sorted();
    for (Row row = merge.next(); row != null; row = merge.next()) {
      rows.add(format(row));
    }
    return rows;
  }

  @ParameterizedTest
  @ValueSource(ints = {64, 700, 20_000, 1 << 20}) // from less than a row to all rows
  void rowsWithRepeatedKeys_sorted_areInKeyOrderAndOtherwiseAsAdded(int bufferBytes)
      throws Exception {
    Random random = new Random(7);
    List<Row> rows = new ArrayList<>();
    try (ExternalSorter sorter = newSorter(bufferBytes)) {
      for (int i = 0; i < 500; i++) {
        Row row = new Row(randomKey(random, 12 - i / 50), new byte[random.nextInt(400)]);
        random.nextBytes(row.payload());
        rows.add(row);
        sorter.add(row.key(), row.payload());
      }
      rows.sort((a, b) -> Arrays.compareUnsigned(a.key(), b.key()));
      List<String> expected = rows.stream().map(ExternalSorterTest::format).toList();

      assertThat(readAll(sorter)).isEqualTo(expected);
      assertThat(readAll(sorter)).as("second pass").isEqualTo(expected);
    }
    assertThat(directory).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keysThatDifferBeyondWhatTheMergeHolds_sorted_areInOrderAndOtherwiseAsAdded(
      boolean isReversed) throws Exception {
    Random random = new Random(8);
    List<Row> rows = new ArrayList<>();
    try (ExternalSorter sorter = newSorter(20_000)) {
      if (isReversed) {
        sorter.reverseOrder();
      }
      for (int i = 0; i < 300; i++) {
        int sharedBytes = ExternalSorter.MAX_KEY_BYTES + (i % 3 == 0 ? 6_000 : -6);
        rows.add(new Row(randomKey(random, sharedBytes), new byte[] {(byte) i}));
        sorter.add(rows.getLast().key(), rows.getLast().payload());
      }
      rows.sort((a, b) -> (isReversed ? -1 : 1) * Arrays.compareUnsigned(a.key(), b.key()));

      assertThat(readAll(sorter).equals(rows.stream().map(ExternalSorterTest::format).toList()))
          .isTrue();
    }
  }

  @Test
  void largePayloadsInManyRuns_merged_onlyOneIsReadAtATime() throws Exception {
    int payloadBytes = 256 << 10;
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    try (ExternalSorter sorter = newSorter(payloadBytes * 3 / 2)) {
      for (byte key = 64; key > 0; key--) { // one run each
        sorter.add(new byte[] {key}, new byte[payloadBytes]);
      }
      var _ = sorter.sorted().next(); // loads classes
      long before = threads.getCurrentThreadAllocatedBytes();

      var _ = sorter.sorted().next();

      assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(8L * payloadBytes);
    }
  }

  @Test
  void spillFailsInTheBackground_sorted_throwsItsError() throws Exception {
    OutputStream fullDisk =
        new OutputStream() {
          @Override
          public void write(int b) throws IOException {
            throw new IOException("full");
          }
        };
    try (ExternalSorter sorter =
        new ExternalSorter(directory.resolve("spool"), 100, _ -> fullDisk, _ -> {})) {
      sorter.add(new byte[1], new byte[1 << 20]);

      assertThatThrownBy(sorter::sorted).isInstanceOf(IOException.class).hasMessage("full");
    }
  }

  @Test
  void emptyInput_sorted_isEmpty() throws Exception {
    try (ExternalSorter sorter = newSorter(100)) {
      assertThat(readAll(sorter)).isEmpty();
    }
  }
}
