package io.kvorum.benchmarks.structures;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.Directories;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Persist;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogIdentity;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/// Measures Raft log appends of `batch` 256-byte entries. Each append is encoded, written and,
/// depending on `sync`, fsynced. Segments are created and recycled as in a real member.
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
@State(Scope.Thread)
@SuppressWarnings("NullAway.Init") // initialized by JMH's setup method
public class LogAppendBenchmark {
  private static final MemberId SELF = new MemberId(1);
  private static final LogIdentity IDENTITY = new LogIdentity(1, SELF, new UUID(1, 2));
  private static final Configuration CONFIGURATION = Configuration.ofVoters(List.of(SELF));
  private static final TermAndVote TERM_AND_VOTE = new TermAndVote(1, Optional.empty());
  private static final EntryId BOOTSTRAP_ENTRY = new EntryId(1, 1);

  /// The number of entries appended between log compactions: two segments' worth.
  private static final long COMPACTION_INTERVAL_ENTRIES = 32L * (1 << 20) / 256;

  @Param({"1", "64", "512"})
  public int batch;

  @Param({"ALWAYS", "NEVER"})
  public LogOptions.SyncMode syncMode;

  private final ByteString payload = BenchmarkData.value(new SplittableRandom(1));
  private Path directory;
  private SegmentedLog log;
  private long sequence;
  private long lastIndex = BOOTSTRAP_ENTRY.index();
  private long compactedIndex = BOOTSTRAP_ENTRY.index();

  @Setup
  public void open() throws IOException {
    directory = ScratchStore.newDirectory();
    LogOptions options = LogOptions.defaults(System::nanoTime).withSync(syncMode);
    DirectoryFiles files = DirectoryFiles.openDirectory(directory);
    SegmentedLog.create(
        files, IDENTITY, options, new SnapshotMetadata(BOOTSTRAP_ENTRY, CONFIGURATION));
    log = SegmentedLog.open(files, IDENTITY, options, BOOTSTRAP_ENTRY::index).log();
  }

  @Benchmark
  public long append() throws IOException {
    HardState hardState = new HardState(TERM_AND_VOTE, lastIndex);
    List<Entry> entries = new ArrayList<>(batch);
    for (int i = 0; i < batch; i++) {
      entries.add(new Entry(new EntryId(1, ++lastIndex), EntryKind.NORMAL, payload));
    }
    log.append(List.of(new Persist(++sequence, Optional.of(hardState), entries, Optional.empty())));
    if (lastIndex - compactedIndex >= COMPACTION_INTERVAL_ENTRIES) {
      compact();
    }
    return lastIndex;
  }

  private void compact() throws IOException {
    SnapshotMetadata snapshot = new SnapshotMetadata(new EntryId(1, lastIndex), CONFIGURATION);
    log.append(
        List.of(new Persist(++sequence, Optional.empty(), List.of(), Optional.of(snapshot))));
    log.dropPrefix(lastIndex);
    compactedIndex = lastIndex;
  }

  @TearDown
  public void close() throws IOException {
    int read = log.read(lastIndex, lastIndex + 1, 1).size();
    log.close();
    Directories.delete(directory);
    if (read != 1) {
      throw new IllegalStateException("entry " + lastIndex + " is not in the log");
    }
  }
}
