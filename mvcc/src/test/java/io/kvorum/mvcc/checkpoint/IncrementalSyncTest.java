package io.kvorum.mvcc.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IncrementalSyncTest {
  private static final long GIBIBYTE = 1L << 30;

  @TempDir Path directory;

  @Test
  void givenLargeFile_whenDeleted_thenMostOfItIsFreedBeforeItIsUnlinked() throws IOException {
    Path file = directory.resolve("large");
    try (RandomAccessFile opened = new RandomAccessFile(file.toFile(), "rw")) {
      opened.setLength(GIBIBYTE);

      IncrementalSync.delete(file);

      assertThat(file).doesNotExist();
      assertThat(opened.length()).isLessThan(GIBIBYTE / 10);
    }
  }

  @Test
  void givenInterruptedThread_whenItDeletes_thenFileIsGone() throws IOException {
    Path file = directory.resolve("large");
    try (RandomAccessFile opened = new RandomAccessFile(file.toFile(), "rw")) {
      opened.setLength(GIBIBYTE);
    }
    Thread.currentThread().interrupt();

    IncrementalSync.delete(file);

    assertThat(Thread.interrupted()).isTrue();
    assertThat(file).doesNotExist();
  }

  @Test
  void givenNoFile_whenDeleted_thenNoneIsCreated() throws IOException {
    IncrementalSync.delete(directory.resolve("absent"));

    assertThat(directory).isEmptyDirectory();
  }
}
