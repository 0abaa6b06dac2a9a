package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.allEntries;
import static io.kvorum.raft.log.LogFixture.append;
import static io.kvorum.raft.log.LogFixture.bootstrapped;
import static io.kvorum.raft.log.LogFixture.entries;
import static io.kvorum.raft.log.LogFixture.entry;
import static io.kvorum.raft.log.LogFixture.frameOffsets;
import static io.kvorum.raft.log.LogFixture.hardState;
import static io.kvorum.raft.log.LogFixture.open;
import static io.kvorum.raft.log.LogFixture.position;
import static io.kvorum.raft.log.LogFixture.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Persist;
import io.kvorum.raft.log.UnusableLogException.Reason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Checks that the log truncates torn writes and refuses to open when corrupt (raft-W10). Numbers
/// in comments are the fault cases in spec/raft.md §3.5. Most cases run on a recycled file.
class LogCorruptionTest {
  private static final String FIRST_SEGMENT = LogFileNames.segment(1);
  private static final int SECTOR = Sectors.DATA_BYTES;
  private static final List<Entry> ACKNOWLEDGED = entries(3, 2, 3, 40);

  /// A batch that spans eight sectors, written after [#ACKNOWLEDGED].
  private static final List<Entry> LAST_BATCH = entries(3, 5, 3, 1000);

  /// The previous contents of a recycled file.
  private static final byte[] STALE = fullSegment();

  @Test // 2
  void lastBatch_truncatedAtEveryByte_isAtomic() throws IOException {
    FaultyFiles image = logWith(write(hardState(3, 1), LAST_BATCH));
    int from = offset(image, -2);
    int to = offset(image, -1);

    for (int cut = from; cut <= to; cut++) {
      FaultyFiles files = image.copy();
      for (int sector = cut / SECTOR; sector * SECTOR < to; sector++) {
        loseSector(files, sector, cut);
      }
      assertThat(allEntries(open(files)))
          .as("truncated at %d of [%d, %d)", cut, from, to)
          .hasSize(cut == to ? 6 : 3)
          .startsWith(ACKNOWLEDGED.toArray(new Entry[0]));
    }
  }

  @Test // 4
  void lastBatch_anySubsetOfSectorsPersisted_isAtomic() throws IOException {
    FaultyFiles image = logWith(write(hardState(3, 1), LAST_BATCH));
    int firstSector = offset(image, -2) / SECTOR;
    int sectors = (offset(image, -1) - 1) / SECTOR - firstSector + 1;
    assertThat(sectors).isEqualTo(8);

    for (int kept = 0; kept < 1 << sectors; kept++) {
      FaultyFiles files = image.copy();
      for (int i = 0; i < sectors; i++) {
        if ((kept & 1 << i) == 0) {
          loseSector(files, firstSector + i, offset(image, -2));
        }
      }
      boolean whole = kept == (1 << sectors) - 1;
      assertThat(allEntries(open(files))).as("kept %x", kept).hasSize(whole ? 6 : 3);
    }
  }

  @Test // 3
  void lastBatchHeader_spansTwoSectors_eitherMissing_isTruncated() throws IOException {
    for (int padding = 0; padding < 512; padding += 8) {
      List<Entry> filler = List.of(zeros(3, 5, padding + 1));
      FaultyFiles image = logWith(write(filler), write(hardState(3, 5), entries(3, 6, 1, 700)));
      int from = offset(image, -2);
      for (int sector = from / SECTOR; sector <= (offset(image, -1) - 1) / SECTOR; sector++) {
        FaultyFiles files = image.copy();
        loseSector(files, sector, from);
        assertThat(allEntries(open(files))).as("batch at %d, lost %d", from, sector).hasSize(4);
      }
    }
  }

  @Test // 11
  void lastBatch_anyBitFlipped_isRejected() throws IOException {
    FaultyFiles image = logWith(write(hardState(3, 1), entries(3, 5, 1, 100)));
    int from = offset(image, -2);
    int to = offset(image, -1);

    for (int bit = 8 * from; bit < 8 * to; bit++) {
      FaultyFiles files = image.copy();
      flipBit(files, FIRST_SEGMENT, bit);
      assertRejected(files, Reason.CORRUPT);
    }
  }

  @Test // 11
  void lastBatch_anyBitOfAStampFlipped_isRecovered() throws IOException {
    FaultyFiles image = logWith(write(hardState(3, 1), LAST_BATCH));

    for (int sector = 1; sector * SECTOR < offset(image, -1); sector++) {
      for (int bit = 8 * SECTOR; bit < 8 * Sectors.BYTES; bit++) {
        FaultyFiles files = image.copy();
        files.contents(FIRST_SEGMENT)[sector * Sectors.BYTES + bit / 8] ^= (byte) (1 << bit % 8);
        assertThat(allEntries(open(files))).hasSize(6);
      }
    }
  }

  @Test // 2
  void lastBatch_processKilledAtEveryByteOfTheWrite_isAtomic() throws IOException {
    FaultyFiles before = logWith();
    FaultyFiles after = logWith(write(hardState(3, 1), entries(3, 5, 1, 1000)));
    int from = position(offset(after, -2));
    int to = (int) Sectors.fileBytes(offset(after, -1));

    for (int cut = from; cut <= to; cut++) {
      FaultyFiles files = before.copy();
      System.arraycopy(after.contents(FIRST_SEGMENT), 0, files.contents(FIRST_SEGMENT), 0, cut);
      boolean isStamped = cut >= to - Integer.BYTES;
      assertThat(allEntries(open(files))).as("killed at %d", cut).hasSize(isStamped ? 4 : 3);
    }
  }

  @Test // 11: a zero-filled value must not be mistaken for an unwritten sector
  void lastBatchFullOfZeros_bitFlipped_isRejected() throws IOException {
    FaultyFiles image = logWith(write(List.of(zeros(3, 5, 4000))));
    int from = offset(image, -2);

    FaultyFiles corrupted = image.copy();
    flipBit(corrupted, FIRST_SEGMENT, 8 * (from + 40));
    assertRejected(corrupted, Reason.CORRUPT);

    FaultyFiles torn = image.copy();
    loseSector(torn, from / SECTOR, from);
    assertThat(allEntries(open(torn))).isEqualTo(ACKNOWLEDGED);
  }

  @Test // 12
  void earlierBatch_anyBitFlipped_isRejected() throws IOException {
    FaultyFiles image = logWith(write(entries(3, 5, 1, 50)), write(entries(3, 6, 1, 50)));
    int from = offset(image, -3);
    int to = offset(image, -2);

    for (int bit = 8 * from; bit < 8 * to; bit++) {
      FaultyFiles files = image.copy();
      flipBit(files, FIRST_SEGMENT, bit);
      assertRejected(files, Reason.CORRUPT);
    }
  }

  @Test // 12
  void earlierBatch_sectorLost_isRejected() throws IOException {
    FaultyFiles files = logWith(write(LAST_BATCH), write(entries(3, 8, 1, 50)));

    loseSector(files, offset(files, -3) / SECTOR + 2, 0);

    assertRejected(files, Reason.CORRUPT);
  }

  @Test // 12
  void olderSegment_lastBatchTorn_isRejected() throws IOException {
    FaultyFiles files = threeSegmentLog();
    List<Integer> offsets = frameOffsets(files, 2);

    Arrays.fill(
        files.contents(LogFileNames.segment(2)),
        position(offsets.get(offsets.size() - 2) + 16),
        position(offsets.getLast()),
        (byte) 0);

    assertRejected(files, Reason.CORRUPT);
  }

  @Test // 13
  void header_anyBitFlipped_isRejected() throws IOException {
    FaultyFiles image = threeSegmentLog();

    for (int bit = 0; bit < 8 * 100; bit++) {
      FaultyFiles files = image.copy();
      flipBit(files, LogFileNames.segment(2), bit);
      assertThatThrownBy(() -> open(files)).isInstanceOf(UnusableLogException.class);
    }
  }

  @Test // 14
  void middleSegment_missing_isRejected() throws IOException {
    FaultyFiles files = threeSegmentLog();

    files.remove(LogFileNames.segment(2));

    assertRejected(files, Reason.CORRUPT);
  }

  @Test // 15
  void segments_swappedOrDuplicated_areRejected() throws IOException {
    FaultyFiles swapped = threeSegmentLog();
    byte[] second = swapped.contents(LogFileNames.segment(2)).clone();
    swapped.put(LogFileNames.segment(2), swapped.contents(LogFileNames.segment(3)));
    swapped.put(LogFileNames.segment(3), second);
    assertRejected(swapped, Reason.CORRUPT);

    FaultyFiles duplicated = threeSegmentLog();
    int count = LogRecovery.segmentNumbers(duplicated).size();
    duplicated.put(
        LogFileNames.segment(count + 1), duplicated.contents(LogFileNames.segment(count)));
    assertRejected(duplicated, Reason.CORRUPT);
  }

  @Test // 16: frames from another segment fail verification, even in stamped sectors
  void staleBytes_afterEnd_areIgnored() throws IOException {
    FaultyFiles image = threeSegmentLog();
    ByteBuffer stale = SegmentReader.open(image, 2).view(frameOffsets(image, 2).get(1), 600);
    int last = LogRecovery.segmentNumbers(image).size();
    int end = frameOffsets(image, last).getLast();
    int before = allEntries(open(image.copy())).size();

    FaultyFiles touching = image.copy();
    overwrite(touching, last, end, stale);
    assertRejected(touching, Reason.CORRUPT);

    FaultyFiles apart = image.copy();
    overwrite(apart, last, Sectors.nextBoundary(end) + SECTOR, stale);
    assertThat(allEntries(open(apart))).hasSize(before);
    assertThat(apart.list()).anyMatch(name -> name.startsWith(LogFileNames.TORN_PREFIX));
  }

  @Test // 27
  void segment_truncatedToZero_isRejected() throws IOException {
    for (long number = 1; number <= 3; number++) {
      FaultyFiles files = threeSegmentLog();
      files.put(LogFileNames.segment(number), new byte[0]);
      assertRejected(files, Reason.CORRUPT);
    }
  }

  @Test // 4, overwriting a clean close
  void cleanlyClosedLog_nextBatchTornBetweenSectors_isTruncated() throws IOException {
    for (int padding = 0; padding < 512; padding += 8) {
      FaultyFiles files = bootstrapped();
      try (SegmentedLog log = open(files).log()) {
        append(log, write(hardState(3, 1), List.of(zeros(3, 2, padding + 1))));
      }
      FaultyFiles reopened = files.copy();
      SegmentedLog log = open(reopened).log();
      reopened.ignoreSubsequentSyncs();
      append(log, write(hardState(3, 2), entries(3, 3, 1, 100)));

      for (int seed = 0; seed < 8; seed++) {
        FaultyFiles lost = reopened.copyAfterPowerLoss(new SplittableRandom(seed));
        assertThat(allEntries(open(lost))).as("padding %d", padding).hasSizeBetween(1, 2);
      }
    }
  }

  @Test // 30
  void cleanlyClosedLog_lastBatchLooksTorn_isRejected() throws IOException {
    FaultyFiles files = bootstrapped();
    try (SegmentedLog log = open(files).log()) {
      append(log, write(hardState(3, 1), LogFixture.entries(3, 2, 6, 500)));
    }
    int from = offset(files, -3);

    loseSector(files, from / SECTOR + 2, from);

    assertRejected(files, Reason.CORRUPT);
  }

  @Test
  void rejectedLog_filesAreUntouched() throws IOException {
    FaultyFiles files = logWith(write(LAST_BATCH), write(entries(3, 8, 1, 50)));
    flipBit(files, FIRST_SEGMENT, 8 * (offset(files, -3) + 50));
    byte[] before = files.contents(FIRST_SEGMENT).clone();
    List<String> names =
        files.list().stream().filter(name -> !name.endsWith(LogFileNames.TEMP_SUFFIX)).toList();

    assertRejected(files, Reason.CORRUPT);

    assertThat(files.contents(FIRST_SEGMENT)).isEqualTo(before);
    assertThat(files.list()).isEqualTo(names);
  }

  @Test
  void moreThanEightTornWrites_latestEightCopiesAreRetained() throws IOException {
    FaultyFiles files = bootstrapped();
    for (int i = 0; i < 12; i++) {
      try (SegmentedLog log = open(files).log()) {
        append(log, write(hardState(3, 1), entries(3, 2 + i, 1, 100)));
        append(log, write(entries(3, 3 + i, 1, 100)));
        files.crash();
      } catch (FaultyFiles.CrashedException _) {
        files = files.afterKill();
      }
      int last = (int) (long) LogRecovery.segmentNumbers(files).getLast();
      List<Integer> offsets = frameOffsets(files, last);
      int from = offsets.get(offsets.size() - 2);
      overwrite(files, last, from + 48, ByteBuffer.allocate(offsets.getLast() - from - 48));
    }

    open(files);

    assertThat(files.list().stream().filter(name -> name.startsWith(LogFileNames.TORN_PREFIX)))
        .hasSize(8);
  }

  /// Returns an unclosed log in a recycled file, with [#ACKNOWLEDGED] followed by one batch per
  /// command.
  private static FaultyFiles logWith(Persist... commands) throws IOException {
    FaultyFiles files = bootstrapped();
    int used = (int) Sectors.fileBytes(offset(files, -1));
    System.arraycopy(STALE, used, files.contents(FIRST_SEGMENT), used, STALE.length - used);
    SegmentedLog log = open(files).log();
    append(log, write(hardState(3, 1), ACKNOWLEDGED));
    for (Persist command : commands) {
      append(log, command);
    }
    return files.copy();
  }

  private static FaultyFiles threeSegmentLog() throws IOException {
    FaultyFiles files = bootstrapped();
    SegmentedLog log = open(files).log();
    for (int i = 0; LogRecovery.segmentNumbers(files).size() < 3 || i % 7 > 0; i++) {
      append(log, write(hardState(3, 1), entries(3, 2 + i, 1, 300)));
    }
    assertThat(LogRecovery.segmentNumbers(files)).hasSize(3);
    return files.copy();
  }

  /// Returns the offset of a batch in the first segment, counting from the end; -1 is the end
  /// itself.
  private static int offset(FaultyFiles files, int position) throws IOException {
    List<Integer> offsets = frameOffsets(files, 1);
    return offsets.get(offsets.size() + position);
  }

  private static Entry zeros(long term, long index, int bytes) {
    return new Entry(
        new EntryId(term, index), EntryKind.NORMAL, ByteString.copyFrom(new byte[bytes]));
  }

  /// Restores a sector to its state before the data at `from` and later was written.
  private static void loseSector(FaultyFiles files, int sector, int from) {
    byte[] bytes = files.contents(FIRST_SEGMENT);
    int start = sector * Sectors.BYTES;
    if (from > sector * SECTOR) {
      Arrays.fill(bytes, position(from), start + SECTOR, (byte) 0);
    } else {
      System.arraycopy(STALE, start, bytes, start, Sectors.BYTES);
    }
  }

  /// Writes data to a segment in correctly stamped sectors.
  private static void overwrite(FaultyFiles files, long segment, long offset, ByteBuffer data)
      throws IOException {
    int salt = SegmentReader.open(files, segment).header().salt();
    LogFile file = files.open(LogFileNames.segment(segment));
    Sectors.write(file, 0, salt, offset, data.duplicate(), ByteBuffer.allocate(Sectors.PAGE_BYTES));
  }

  private static byte[] fullSegment() {
    try {
      return threeSegmentLog().contents(LogFileNames.segment(2));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void flipBit(FaultyFiles files, String name, int bit) {
    files.contents(name)[position(bit / 8)] ^= (byte) (1 << bit % 8);
  }

  private static void assertRejected(FaultyFiles files, Reason reason) {
    assertThatThrownBy(() -> open(files))
        .isInstanceOfSatisfying(
            UnusableLogException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }

  @Test
  void emptyAndSingleBytePayloads_areRecovered() throws IOException {
    List<Entry> odd = List.of(entry(3, 5, ""), entry(3, 6, "x"));

    FaultyFiles files = logWith(write(odd));

    assertThat(allEntries(open(files))).endsWith(odd.toArray(new Entry[0]));
  }
}
