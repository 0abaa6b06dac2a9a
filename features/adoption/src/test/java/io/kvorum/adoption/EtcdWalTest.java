package io.kvorum.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EtcdWalTest {
  @TempDir private Path directory;

  private static List<String> entriesAfter(long index, List<Path> files) throws Exception {
    List<String> entries = new ArrayList<>();
    try (EtcdWal wal = EtcdWal.open(files)) {
      wal.forEachEntryAfter(index, entry -> entries.add(entry.id().toString()));
    }
    return entries;
  }

  private List<String> entriesAfter(long index, TestWal wal) throws Exception {
    return entriesAfter(index, wal.writeTo(directory));
  }

  private List<Path> file(byte[] content) throws IOException {
    return List.of(Files.write(directory.resolve(EtcdWal.FIRST_FILE), content));
  }

  @Test
  void entriesReplacedInLaterFile_read_areOmitted() throws Exception {
    TestWal wal = new TestWal().put(2, 1, "a").put(2, 2, "b").put(2, 3, "c").put(2, 4, "d");
    wal.cut().put(3, 3, "e");

    assertThat(entriesAfter(1, wal)).containsExactly("2/2", "3/3");
  }

  @Test
  void firstFileDeleted_read_resumesTheChecksum() throws Exception {
    TestWal wal = new TestWal().put(2, 1, "a").cut().put(2, 2, "b").cut().put(2, 3, "c");
    List<Path> files = wal.writeTo(directory).subList(1, 3);

    assertThat(entriesAfter(1, files)).containsExactly("2/2", "2/3");
    assertThatThrownBy(() -> entriesAfter(0, files)).hasMessageContaining("entry 1 is in neither");
  }

  @Test
  void middleFileMissing_opened_fails() throws Exception {
    TestWal wal = new TestWal().put(2, 1, "a").cut().put(2, 2, "b").cut().put(2, 3, "c");
    List<Path> files = wal.writeTo(directory);

    assertThatThrownBy(() -> entriesAfter(2, List.of(files.get(0), files.get(2))))
        .hasMessageContaining("is missing or incomplete");
  }

  @Test
  void leadersSnapshot_committed_replacesTheLongerLog() throws Exception {
    TestWal wal = new TestWal().put(2, 1, "a").put(2, 2, "b").put(2, 3, "c");
    wal.snapshot(4, 2).state(4, 2);

    assertThat(entriesAfter(2, wal)).isEmpty();
  }

  @Test
  void leadersSnapshot_neverCommitted_isIgnored() throws Exception {
    TestWal wal = new TestWal().put(2, 1, "a").snapshot(2, 9).put(2, 2, "b").state(2, 2);

    assertThat(entriesAfter(0, wal)).containsExactly("2/1", "2/2");
  }

  @Test
  void lastRecord_writtenUpToAnySector_isDropped() throws Exception {
    byte[] whole = new TestWal().put(2, 1, "a").put(2, 2, "b".repeat(3000)).bytes();

    for (int written = 512; written < 3000; written += 512) {
      byte[] truncated = Arrays.copyOf(whole, written);

      assertThat(entriesAfter(0, file(truncated))).containsExactly("2/1");
      assertThat(entriesAfter(0, file(Arrays.copyOf(truncated, 200_000)))).containsExactly("2/1");
    }
  }

  @Test
  void zeroedSector_followedByData_fails() throws Exception {
    byte[] content = new TestWal().put(2, 1, "a".repeat(2000)).put(2, 2, "b").bytes();
    Arrays.fill(content, 512, 1024, (byte) 0);

    assertThatThrownBy(() -> entriesAfter(0, file(content))).hasMessageContaining("is damaged");
  }

  /// A record's type has no checksum, so this flips a bit that cannot turn one type into another.
  @Test
  void flippedBit_anywhere_neverDropsAnEntrySilently() throws Exception {
    byte[] whole = new TestWal().put(2, 1, "a").put(2, 2, "b").state(2, 2).bytes();

    for (int offset = 0; offset < whole.length; offset++) {
      byte[] damaged = Arrays.copyOf(whole, 4096);
      damaged[offset] ^= 0x10;
      try {
        assertThat(entriesAfter(0, file(damaged))).as("%d", offset).containsExactly("2/1", "2/2");
      } catch (IOException _) {
        // detected
      }
    }
  }
}
