package io.kvorum.mvcc.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.checkpoint.VersionSorter.Entry;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VersionSorterTest {
  @TempDir private Path directory;

  /// A live record without a lease, of a key that was created at the same revision (spec/mvcc.md
  /// §2.1). Both numbers must be below 128.
  private static StoredRecord record(int main, int sub, String value) {
    byte[] head = {1, (byte) main, (byte) sub, 0, (byte) sub, 1, 1};
    byte[] text = value.getBytes(StandardCharsets.US_ASCII);
    byte[] bytes = new byte[head.length + text.length];
    System.arraycopy(head, 0, bytes, 0, head.length);
    System.arraycopy(text, 0, bytes, head.length, text.length);
    return StoredRecord.parse(bytes);
  }

  private static StoredRecord record(Entry entry) {
    return StoredRecord.parse(entry.payload());
  }

  private static byte[] key(Revision revision) {
    return ("key of " + revision).getBytes(StandardCharsets.UTF_8);
  }

  private static Revision revision(StoredRecord record) {
    return new Revision(record.modRevision(), record.modSubRevision());
  }

  private List<Entry> sorted(List<Revision> revisions, int memoryBytes) throws IOException {
    List<Entry> sorted = new ArrayList<>();
    try (VersionSorter sort = new VersionSorter(directory.resolve("spool"), memoryBytes, _ -> {})) {
      for (Revision revision : revisions) {
        String value = "v".repeat((int) revision.main() * 3);
        sort.add(
            revision,
            key(revision),
            record((int) revision.main(), revision.sub(), value).encoded());
      }
      sort.forEach(sorted::add);
    }
    return sorted;
  }

  @Test
  void unorderedVersions_farExceedingMemory_areSortedByRevision() throws Exception {
    List<Revision> revisions = new ArrayList<>();
    for (int main = 2; main < 127; main++) {
      for (int sub = 0; sub <= main % 3; sub++) {
        revisions.add(new Revision(main, sub));
      }
    }
    List<Revision> shuffled = new ArrayList<>(revisions);
    Collections.shuffle(shuffled, new Random(7));

    for (int memoryBytes : new int[] {64, 700, 5_000, 1 << 20}) { // less than a row, and all rows
      List<Entry> sorted = sorted(shuffled, memoryBytes);

      assertThat(sorted).extracting(entry -> revision(record(entry))).isEqualTo(revisions);
      assertThat(sorted)
          .allMatch(
              entry ->
                  Arrays.equals(entry.key(), key(revision(record(entry))))
                      && record(entry).valueSize() == 3 * record(entry).modRevision());
      assertThat(directory).isEmptyDirectory();
    }
  }

  @Test
  void largeValuesInManyRuns_merged_onlyOneIsReadAtATime() throws Exception {
    int valueBytes = 256 << 10;
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    List<Long> allocatedBytes = new ArrayList<>();
    try (VersionSorter sort =
        new VersionSorter(directory.resolve("spool"), valueBytes * 3 / 2, _ -> {})) {
      for (int main = 65; main > 1; main--) { // one run each
        Revision revision = new Revision(main, 0);
        sort.add(revision, key(revision), new byte[valueBytes]);
      }
      sort.forEach(_ -> {}); // loads classes

      allocatedBytes.add(threads.getCurrentThreadAllocatedBytes());
      sort.forEach(_ -> allocatedBytes.add(threads.getCurrentThreadAllocatedBytes()));
    }

    assertThat(allocatedBytes.get(1) - allocatedBytes.get(0)).isLessThan(8L * valueBytes);
  }

  @Test
  void emptyInput_sorted_isEmpty() throws Exception {
    assertThat(sorted(List.of(), 100)).isEmpty();
  }
}
