package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.allEntries;
import static io.kvorum.raft.log.LogFixture.append;
import static io.kvorum.raft.log.LogFixture.bootstrapped;
import static io.kvorum.raft.log.LogFixture.entries;
import static io.kvorum.raft.log.LogFixture.entry;
import static io.kvorum.raft.log.LogFixture.hardState;
import static io.kvorum.raft.log.LogFixture.mark;
import static io.kvorum.raft.log.LogFixture.open;
import static io.kvorum.raft.log.LogFixture.write;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Tests the erasure of the log (raft-W15).
class LogSealTest {
  private static final String SECRET = "secret";
  private static final int ENTRY_BYTES = 2000;

  private final FaultyFiles files = bootstrapped();
  private final SegmentedLog log = open(files).log();

  /// Fills the segments and the spares with the secret, up to index 21.
  LogSealTest() throws IOException {
    for (int index = 2; index <= 21; index++) {
      String payload = SECRET.repeat(ENTRY_BYTES / SECRET.length());
      append(log, write(hardState(3, index), List.of(entry(3, index, payload))));
    }
    append(log, mark(3, 12));
    log.dropPrefix(12);
  }

  @Test
  void sealedSegments_droppedWhileTheLogGrows_areInNoFile() throws IOException {
    files.create(LogFileNames.torn(1, 512)).close();
    assertThat(filesWithSecret(files)).anyMatch(name -> name.startsWith("spare"));

    assertThat(log.seal()).hasValue(21);
    appendAndDrop(22, 18);
    assertThat(log.hasDeletedSealed()).isFalse();
    appendAndDrop(32, 21);

    assertThat(log.hasDeletedSealed()).isTrue();
    FaultyFiles left = files.afterPowerLoss(new Random(1));
    assertThat(filesWithSecret(left)).isEmpty();
    assertThat(left.list()).noneMatch(name -> name.startsWith(LogFileNames.TORN_PREFIX));
    assertThat(allEntries(open(left, 21))).isEqualTo(entries(3, 22, 20, ENTRY_BYTES));
  }

  @Test
  void sealedSegments_withoutAMarker_areKept() throws IOException {
    assertThat(log.seal()).hasValue(21);

    log.dropPrefix(21);

    assertThat(log.hasDeletedSealed()).isFalse();
    assertThat(log.read(13, 22, Long.MAX_VALUE)).hasSize(9);
  }

  @Test
  void fullDisk_sealed_keepsItsSpares() throws IOException {
    List<String> before = files.list();
    files.setUsableBytes(0);

    assertThat(log.seal()).isEmpty();

    assertThat(files.list()).isEqualTo(before);
  }

  @Test
  void erasure_crashAtEveryStep_keepsWhatTheStoreLacks_andCanBeRepeated() throws IOException {
    boolean hasCrashed = true;
    for (int step = 1; hasCrashed; step++) {
      for (int seed = 0; seed < 5; seed++) {
        FaultyFiles disk = files.copy();
        SegmentedLog crashing = open(disk, 12).log();
        long storeIndex = 12;
        disk.crashAtStep(step);
        try {
          storeIndex = crashing.seal().orElseThrow();
          append(crashing, mark(3, 21));
          crashing.dropPrefix(21);
        } catch (IOException e) {
          assertThat(disk.hasCrashed()).isTrue();
        }
        hasCrashed = disk.hasCrashed();

        FaultyFiles left = disk.afterPowerLoss(new Random(100L * step + seed));
        OpenedLog recovered = open(left, storeIndex);
        assertThat(recovered.recoveredLog().lastIndex()).isEqualTo(21);
        assertThat(recovered.recoveredLog().hardState()).isEqualTo(hardState(3, 21));
        assertThat(recovered.log().seal()).hasValue(21);
        append(recovered.log(), mark(3, 21));
        recovered.log().dropPrefix(21);
        assertThat(filesWithSecret(left)).isEmpty();
      }
    }
  }

  private void appendAndDrop(long first, long dropIndex) throws IOException {
    append(log, mark(3, dropIndex));
    log.dropPrefix(dropIndex);
    for (long index = first; index < first + 10; index++) {
      append(log, write(hardState(3, index), entries(3, index, 1, ENTRY_BYTES)));
    }
  }

  private static List<String> filesWithSecret(FaultyFiles files) throws IOException {
    return files.list().stream()
        .filter(name -> new String(files.contents(name), ISO_8859_1).contains(SECRET))
        .toList();
  }
}
