package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.BOOTSTRAP_MARKER;
import static io.kvorum.raft.log.LogFixture.IDENTITY;
import static io.kvorum.raft.log.LogFixture.OPTIONS;
import static io.kvorum.raft.log.LogFixture.allEntries;
import static io.kvorum.raft.log.LogFixture.append;
import static io.kvorum.raft.log.LogFixture.entries;
import static io.kvorum.raft.log.LogFixture.hardState;
import static io.kvorum.raft.log.LogFixture.open;
import static io.kvorum.raft.log.LogFixture.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.log.PowerLoss.SyncedPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PowerLossTest {
  @Test
  void bytesAfterSyncedEnd_lost_onlySyncedBatchRemains(@TempDir Path directory) throws IOException {
    Path image = directory.resolve("image");
    SyncedPosition end = killedAfterTwoBatches(directory.resolve("running"), image);

    assertThat(PowerLoss.discardAfter(image, end)).isGreaterThan(2000);

    OpenedLog again = open(DirectoryFiles.openDirectory(image));
    assertThat(allEntries(again)).isEqualTo(entries(3, 2, 2, 100));
    again.log().close();
  }

  @Test
  void oneSectorOfLastBatch_lost_onlySyncedBatchRemains(@TempDir Path directory)
      throws IOException {
    Path image = directory.resolve("image");
    SyncedPosition end = killedAfterTwoBatches(directory.resolve("running"), image);

    PowerLoss.zeroSectorAfter(image, end, 2);

    OpenedLog again = open(DirectoryFiles.openDirectory(image));
    assertThat(allEntries(again)).isEqualTo(entries(3, 2, 2, 100));
    again.log().close();
  }

  /// Copies the files of a running log, as a kill would leave them. Returns the end of its first
  /// batch.
  private static SyncedPosition killedAfterTwoBatches(Path running, Path image) throws IOException {
    DirectoryFiles files = DirectoryFiles.openDirectory(running);
    SegmentedLog.create(files, IDENTITY, OPTIONS, BOOTSTRAP_MARKER);
    try (SegmentedLog log = open(files).log()) {
      append(log, write(hardState(3, 1), entries(3, 2, 2, 100)));
      SyncedPosition end = PowerLoss.syncedPosition(running);
      append(log, write(entries(3, 4, 2, 1000)));
      Files.createDirectory(image);
      for (Path file : filesOf(running)) {
        Files.copy(file, image.resolve(file.getFileName()));
      }
      return end;
    }
  }

  private static List<Path> filesOf(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }
}
