package io.kvorum.benchmarks.structures;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.mvcc.watch.CreateWatchRequest;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.mvcc.watch.WatchLimits;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.mvcc.watch.WatchSink;
import io.kvorum.mvcc.watch.WatchStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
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

/// Measures watch matching. Each operation publishes a revision with one put and delivers the event
/// to the streams of all matching watchers. One thread acts as both applier and event loop, and the
/// streams never apply backpressure.
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
@State(Scope.Thread)
@SuppressWarnings("NullAway.Init") // initialized by JMH's setup method
public class WatchMatchingBenchmark {
  private static final int STREAMS = 100;
  private static final int KEYS = 10_000;
  private static final int KEYS_PER_PREFIX = 10;
  private static final long NEVER_COMPACTED = -1;

  /// How watchers are distributed over the keys.
  public enum WatchPattern {
    /// All 10,000 watchers watch the key that is written.
    ONE_KEY,
    /// 10,000 watchers each watch a different key, one of which is written.
    SINGLE_KEYS,
    /// 1,000 watchers each watch a different prefix of ten keys, one of which is written.
    PREFIXES
  }

  @Param({"ONE_KEY", "SINGLE_KEYS", "PREFIXES"})
  public WatchPattern watchPattern;

  private final List<Change> changes = new ArrayList<>();
  private final CountingSink sink = new CountingSink();
  private ScratchStore scratch;
  private WatchHub hub;
  private long publishedCount;

  @Setup
  public void watch() throws IOException {
    scratch = ScratchStore.open();
    Executor directExecutor = Runnable::run;
    hub = new WatchHub(scratch.store(), WatchLimits.DEFAULT, directExecutor, System::nanoTime);
    List<WatchStream> streams = new ArrayList<>();
    for (int i = 0; i < STREAMS; i++) {
      streams.add(hub.open(sink, directExecutor));
    }
    int watchers = watchPattern == WatchPattern.PREFIXES ? KEYS / KEYS_PER_PREFIX : KEYS;
    for (int i = 0; i < watchers; i++) {
      streams.get(i % STREAMS).create(createRequest(range(i)));
    }
    SplittableRandom random = new SplittableRandom(1);
    for (int number : BenchmarkData.shuffled(watchPattern == WatchPattern.ONE_KEY ? 1 : KEYS)) {
      changes.add(change(BenchmarkData.key(number), random));
    }
  }

  private KeyRange range(int watcher) {
    return switch (watchPattern) {
      case ONE_KEY -> KeyRange.single(BenchmarkData.key(0));
      case SINGLE_KEYS -> KeyRange.single(BenchmarkData.key(watcher));
      case PREFIXES -> KeyRange.of(prefix(watcher), prefix(watcher + 1));
    };
  }

  private static ByteString prefix(int number) {
    ByteString first = BenchmarkData.key(number * KEYS_PER_PREFIX);
    return first.substring(0, first.size() - 1);
  }

  private static CreateWatchRequest createRequest(KeyRange range) {
    return new CreateWatchRequest(
        new CreateWatchRequest.WatcherId.Auto(),
        range,
        new CreateWatchRequest.Start.Now(),
        Set.of());
  }

  private static Change change(ByteString key, SplittableRandom random) {
    return new Change(
        Change.Kind.PUT,
        new KeyValue(key, BenchmarkData.value(random), 2, 3, 2, 0),
        Optional.of(new KeyValue(key, BenchmarkData.value(random), 2, 2, 1, 0)));
  }

  @Benchmark
  public long publish() {
    Change change = changes.get((int) (publishedCount++ % changes.size()));
    long revision = 1 + publishedCount;
    hub.publish(List.of(new ChangeSet(revision, List.of(change))), revision, NEVER_COMPACTED);
    return sink.events;
  }

  @TearDown
  public void close() throws IOException {
    hub.close();
    scratch.close();
    long expected = publishedCount * (watchPattern == WatchPattern.ONE_KEY ? KEYS : 1);
    if (sink.events != expected) {
      throw new IllegalStateException(sink.events + " events were delivered, expected " + expected);
    }
  }

  private static final class CountingSink implements WatchSink {
    private long events;

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void send(WatchMessage message) {
      if (message instanceof WatchMessage.Events batch) {
        events += batch.events().size();
      }
    }
  }
}
