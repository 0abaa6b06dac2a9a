package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.allEntries;
import static io.kvorum.raft.log.LogFixture.append;
import static io.kvorum.raft.log.LogFixture.bootstrapped;
import static io.kvorum.raft.log.LogFixture.entries;
import static io.kvorum.raft.log.LogFixture.hardState;
import static io.kvorum.raft.log.LogFixture.mark;
import static io.kvorum.raft.log.LogFixture.open;
import static io.kvorum.raft.log.LogFixture.write;

import io.kvorum.common.fuzz.FuzzTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/// Opens a log whose segment is the input. Since checksums reject almost every such input, it is
/// also decoded as the records of a frame.
class LogSegmentFuzzTest implements FuzzTarget {
  private static final String SEGMENT = LogFileNames.segment(1);

  private final FaultyFiles image;

  LogSegmentFuzzTest() throws IOException {
    FaultyFiles files = bootstrapped();
    SegmentedLog log = open(files).log();
    append(log, write(hardState(3, 1), entries(3, 2, 3, 40)));
    append(log, write(hardState(3, 4), entries(3, 5, 2, 600)));
    append(log, mark(3, 3));
    image = files.afterKill();
  }

  @Override
  public List<byte[]> seeds() {
    ByteBuffer records = ByteBuffer.allocate(512);
    RecordCodec.putHardState(records, hardState(3, 1));
    RecordCodec.putEntry(records, LogFixture.entry(3, 2, "payload"));
    for (LogRecord.SnapshotMode mode : LogRecord.SnapshotMode.values()) {
      RecordCodec.putSnapshot(records, LogFixture.BOOTSTRAP_MARKER, mode);
    }
    RecordCodec.putCleanShutdown(records);
    return List.of(image.contents(SEGMENT), Arrays.copyOf(records.array(), records.position()));
  }

  @Override
  public void fuzz(byte[] input) throws IOException {
    try {
      RecordReader records = new RecordReader(ByteBuffer.wrap(input), "input");
      while (records.hasNext()) {
        var _ = records.next();
      }
    } catch (UnusableLogException _) {
      // rejected
    }
    FaultyFiles files = image.copy();
    files.put(SEGMENT, input.clone());
    try {
      var _ = allEntries(open(files, 4));
    } catch (UnusableLogException _) {
      // rejected
    }
  }
}
