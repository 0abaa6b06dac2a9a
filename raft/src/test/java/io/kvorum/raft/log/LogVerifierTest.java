package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.append;
import static io.kvorum.raft.log.LogFixture.bootstrapped;
import static io.kvorum.raft.log.LogFixture.entries;
import static io.kvorum.raft.log.LogFixture.frameOffsets;
import static io.kvorum.raft.log.LogFixture.hardState;
import static io.kvorum.raft.log.LogFixture.mark;
import static io.kvorum.raft.log.LogFixture.open;
import static io.kvorum.raft.log.LogFixture.position;
import static io.kvorum.raft.log.LogFixture.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Verifies a log that is open. [LogCrashTest] checks that intact logs pass.
class LogVerifierTest {
  private static final long LAST_INDEX = 31;

  private FaultyFiles files;
  private SegmentedLog log;

  @BeforeEach
  void fillSeveralSegments() throws IOException {
    files = bootstrapped();
    log = open(files).log();
    for (long index = 2; index <= LAST_INDEX; index++) {
      append(log, write(hardState(3, index), entries(3, index, 1, 700)));
    }
    append(log, write(hardState(4, LAST_INDEX)));
  }

  private void flipBit(String name, int position) throws IOException {
    byte flipped = (byte) (files.contents(name)[position] ^ 1);
    try (LogFile file = files.open(name)) {
      file.writeFully(ByteBuffer.wrap(new byte[] {flipped}), position);
    }
  }

  @Test
  void bitFlippedInAnyHeaderOrFrame_verified_isReported() throws IOException {
    List<Long> segments = LogRecovery.segmentNumbers(files);
    assertThat(segments).hasSizeGreaterThan(2);

    for (long segment : segments) {
      String name = LogFileNames.segment(segment);
      for (int end : frameOffsets(files, segment)) {
        int position = end == SegmentHeader.BYTES ? 20 : position(end - 1);
        flipBit(name, position);
        assertThatThrownBy(() -> log.verify(() -> {}))
            .isInstanceOf(UnusableLogException.class)
            .hasMessageContaining(name);
        flipBit(name, position);
      }
    }
    log.verify(() -> {});
  }

  @Test
  void segmentDeleted_verified_isReported() {
    files.remove(LogFileNames.segment(1));

    assertThatThrownBy(() -> log.verify(() -> {})).hasMessageContaining("the segment is missing");
  }

  @Test
  void segmentsRecycledAndAppended_duringVerification_areNotReported() throws IOException {
    long[] lastIndex = {LAST_INDEX};

    log.verify(() -> {
      try {
        long last = lastIndex[0] += 10;
        append(log, write(hardState(4, last), entries(4, last - 9, 10, 700)));
        append(log, mark(4, last));
        log.dropPrefix(last);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    });

    assertThat(LogRecovery.segmentNumbers(files)).doesNotContain(1L, 2L, 3L);
  }
}
