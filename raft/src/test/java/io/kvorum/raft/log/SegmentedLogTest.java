package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.BOOTSTRAP_MARKER;
import static io.kvorum.raft.log.LogFixture.IDENTITY;
import static io.kvorum.raft.log.LogFixture.OPTIONS;
import static io.kvorum.raft.log.LogFixture.allEntries;
import static io.kvorum.raft.log.LogFixture.append;
import static io.kvorum.raft.log.LogFixture.bootstrapped;
import static io.kvorum.raft.log.LogFixture.entries;
import static io.kvorum.raft.log.LogFixture.hardState;
import static io.kvorum.raft.log.LogFixture.mark;
import static io.kvorum.raft.log.LogFixture.open;
import static io.kvorum.raft.log.LogFixture.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Persist;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the public contract of the log (raft-W5, raft-RC7).
class SegmentedLogTest {
  @Test
  void newLog_opened_startsAfterTheBootstrapMarker() throws IOException {
    RecoveredLog reported = open(bootstrapped()).recoveredLog();

    assertThat(reported.hardState().commitIndex()).isEqualTo(1);
    assertThat(reported.snapshot()).contains(BOOTSTRAP_MARKER);
    assertThat(reported.firstIndex()).isEqualTo(2);
    assertThat(reported.last()).isEqualTo(new EntryId(1, 1));
    assertThat(reported.termStarts()).isEmpty();
    assertThat(reported.bootEpoch()).isEqualTo(1);
  }

  @Test
  void configurations_recovered_includeLatestCommitted() throws IOException {
    FaultyFiles files = bootstrapped();
    try (SegmentedLog log = open(files).log()) {
      append(log, write(hardState(3, 1), entries(3, 2, 2, 20)));
      append(log, write(hardState(3, 5), List.of(configuration(4), configuration(5))));
      append(log, write(List.of(configuration(6))));
    }

    assertThat(open(files).recoveredLog().hardState().commitIndex()).isEqualTo(5);
  }

  private static Entry configuration(long index) {
    return new Entry(new EntryId(3, index), EntryKind.CONFIGURATION, ByteString.EMPTY);
  }

  @Test
  void realDirectory_entriesOverManySegments_areReadBackAfterReopening(@TempDir Path directory)
      throws IOException {
    DirectoryFiles files = DirectoryFiles.openDirectory(directory.resolve("wal"));
    SegmentedLog.create(files, IDENTITY, OPTIONS, BOOTSTRAP_MARKER);
    List<Entry> written = entries(3, 2, 200, 300);
    try (SegmentedLog log = open(files).log()) {
      for (int i = 0; i < written.size(); i += 5) {
        append(log, write(hardState(3, 1), written.subList(i, i + 5)));
      }
      assertThat(log.read(2, 202, Long.MAX_VALUE)).isEqualTo(written);
    }

    OpenedLog again = open(files);
    try (SegmentedLog log = again.log()) {
      assertThat(allEntries(again)).isEqualTo(written);
      assertThat(again.recoveredLog().termStarts()).containsExactly(new EntryId(3, 2));
      assertThat(again.recoveredLog().bootEpoch()).isEqualTo(2);
      assertThat(log.read(50, 202, 1000)).isEqualTo(written.subList(48, 51));
      assertThat(log.read(50, 202, 1)).hasSize(1);
    }
  }

  @Test
  void secondOpener_sameDirectory_isRejected(@TempDir Path directory) throws IOException {
    DirectoryFiles files = DirectoryFiles.openDirectory(directory);
    SegmentedLog.create(files, IDENTITY, OPTIONS, BOOTSTRAP_MARKER);
    try (SegmentedLog _ = open(files).log()) {
      assertThatThrownBy(() -> open(DirectoryFiles.openDirectory(directory)))
          .isInstanceOfSatisfying(
              UnusableLogException.class,
              e -> assertThat(e.reason()).isEqualTo(UnusableLogException.Reason.LOCKED));
    }
  }

  @Test
  void entryWithEarlierIndex_appended_truncatesSuffix() throws IOException {
    FaultyFiles files = bootstrapped();
    try (SegmentedLog log = open(files).log()) {
      append(log, write(hardState(2, 1), entries(2, 2, 9, 20)));
      append(log, write(entries(2, 11, 2, 20)), write(hardState(4, 1), entries(4, 7, 2, 20)));
      assertThat(log.read(2, 9, 1000)).hasSize(7).endsWith(entries(4, 8, 1, 20).getFirst());
    }

    OpenedLog again = open(files);

    assertThat(again.recoveredLog().last()).isEqualTo(new EntryId(4, 8));
    assertThat(again.recoveredLog().termStarts())
        .containsExactly(new EntryId(2, 2), new EntryId(4, 7));
    List<Entry> expected = new ArrayList<>(entries(2, 2, 5, 20));
    expected.addAll(entries(4, 7, 2, 20));
    assertThat(allEntries(again)).isEqualTo(expected);
  }

  @Test
  void prefixBelowDurableMarker_dropped_deletesOnlyWholeSegments() throws IOException {
    FaultyFiles files = bootstrapped();
    OpenedLog first = open(files);
    SegmentedLog log = first.log();
    for (int i = 0; i < 40; i++) {
      append(log, write(hardState(2, 1), entries(2, 2 + 5 * i, 5, 200)));
    }
    int before = segments(files);

    log.dropPrefix(100);
    int withoutMarker = segments(files);
    append(log, mark(2, 100));
    log.dropPrefix(100);
    log.close();

    assertThat(withoutMarker).isEqualTo(before);
    assertThat(segments(files)).isBetween(2, before - 2);
    OpenedLog again = open(files, 100);
    assertThat(again.recoveredLog().firstIndex()).isBetween(60L, 101L);
    assertThat(again.recoveredLog().snapshot().orElseThrow().id()).isEqualTo(new EntryId(2, 100));
    assertThat(allEntries(again)).endsWith(entries(2, 201, 1, 200).getFirst());
    assertThatThrownBy(() -> again.log().read(20, 30, 1)).isInstanceOf(LogCompactedException.class);
  }

  @Test
  void markerThatIsNotInTheLog_appended_replacesTheLog() throws IOException {
    FaultyFiles files = bootstrapped();
    try (SegmentedLog log = open(files).log()) {
      append(log, write(hardState(2, 1), entries(2, 2, 9, 20)));
      Persist install =
          new Persist(2, Optional.of(hardState(5, 30)), List.of(), mark(5, 30).snapshot());
      append(log, install);
      append(log, write(entries(5, 31, 3, 20)));
    }

    OpenedLog again = open(files, 30);

    assertThat(again.recoveredLog().previous()).isEqualTo(new EntryId(5, 30));
    assertThat(allEntries(again)).isEqualTo(entries(5, 31, 3, 20));
  }

  private static int segments(FaultyFiles files) throws IOException {
    return (int) files.list().stream().filter(name -> name.endsWith(".segment")).count();
  }

  @Test
  void segmentDeletedExternally_read_isCorruptionNotCompaction() throws IOException {
    FaultyFiles disk = LogFixture.bootstrapped();
    try (SegmentedLog log = LogFixture.open(disk).log()) {
      LogFixture.append(log, LogFixture.write(LogFixture.entries(1, 2, 3, 20)));
      disk.delete(LogFileNames.segment(1));

      assertThatThrownBy(() -> log.read(2, 3, Long.MAX_VALUE))
          .isInstanceOf(UnusableLogException.class)
          .hasMessageContaining(LogFileNames.segment(1));
    }
  }
}
