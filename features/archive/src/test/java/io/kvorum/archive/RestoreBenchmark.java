package io.kvorum.archive;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoreOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Measures a restore from a bucket that adds 40 ms to each request. The archive has one base,
/// followed by a write of 200 bytes in every second of `-Dhours`, so the time is that of the
/// requests, and not of the data. It runs only if it is named:
///
/// ```sh
/// mvn verify -pl features/archive -am -Dtest=none -Dit.test=RestoreBenchmark -Dhours=24
/// ```
class RestoreBenchmark implements ArchiveReader.Listener {
  private static final Duration LATENCY = Duration.ofMillis(40);

  /// S3 lists at most this many names per request.
  private static final int NAMES_PER_REQUEST = 1_000;

  @TempDir private Path directory;

  @Test
  @Timeout(3_600)
  void restore() throws IOException {
    int hours = Integer.getInteger("hours", 24);
    MemoryBucket objects = new MemoryBucket();
    long liveHash = archive(objects, hours);
    DistantBucket bucket = new DistantBucket(objects, new AtomicInteger(), new AtomicInteger());
    Path scratch = Files.createDirectory(directory.resolve("restored"));
    var options = StoreOptions.defaults().withNativeBudgetBytes(64L << 20);

    long startNanos = System.nanoTime();
    Timeline timeline = Timeline.listAll(bucket).getFirst();
    long listedNanos = System.nanoTime();
    MvccStore store =
        new ArchiveReader(bucket, ArchivedStore.DEFLATE, Optional.empty())
            .restore(
                timeline.planLatest().orElseThrow(),
                new ArchiveReader.Target(scratch.resolve("db"), options, scratch, false),
                this)
            .store();
    long endNanos = System.nanoTime();

    try (ReadTxn txn = store.read()) {
      assertThat(txn.liveHash()).isEqualTo(liveHash);
    } finally {
      store.closeWithoutFlush();
    }
    System.out.printf(
        "%d hours, %d objects: %d requests to list in %.1f s, %d objects read in %.1f s%n",
        hours,
        objects.objects.size(),
        bucket.listings().get(),
        (listedNanos - startNanos) / 1e9,
        bucket.downloads().get(),
        (endNanos - listedNanos) / 1e9);
  }

  /// Returns the hash of the keys at the end.
  private long archive(ObjectStore bucket, int hours) throws IOException {
    var random = new SplittableRandom(1);
    byte[] value = new byte[200];
    Duration never = Duration.ofHours(2L * hours);
    try (var member =
        new ArchivedStore(directory.resolve("member"), bucket, 1, Duration.ofSeconds(1), 24)) {
      member.restart("", never, never);
      member.run(3);
      for (int second = 0; second < hours * 3_600; second++) {
        random.nextBytes(value);
        ByteString key = ByteString.copyFromUtf8("key" + random.nextInt(1_000));
        member.write("", txn -> txn.put(key, ByteString.copyFrom(value), 0));
        member.run(1);
      }
      try (ReadTxn txn = member.store.read()) {
        return txn.liveHash();
      }
    }
  }

  @Override
  public void onProgress(long bytes) {}

  @Override
  public void onWarning(String message) {
    throw new AssertionError(message);
  }

  private record DistantBucket(ObjectStore objects, AtomicInteger listings, AtomicInteger downloads)
      implements ObjectStore {
    private static void request(AtomicInteger count) {
      count.incrementAndGet();
      long endNanos = System.nanoTime() + LATENCY.toNanos();
      while (endNanos - System.nanoTime() > 0) {
        LockSupport.parkNanos(endNanos - System.nanoTime());
      }
    }

    @Override
    public List<Item> list(String directory, String startAfter, int limit) throws IOException {
      List<Item> items = objects.list(directory, startAfter, limit);
      for (int listed = 0; listed < Math.max(1, items.size()); listed += NAMES_PER_REQUEST) {
        request(listings);
      }
      return items;
    }

    @Override
    public boolean scanDirectories(Visitor<String> visitor) throws IOException {
      request(listings);
      return objects.scanDirectories(visitor);
    }

    @Override
    public InputStream open(String name) throws IOException {
      request(downloads);
      return objects.open(name);
    }

    @Override
    public void put(String name, Path file) {
      throw new AssertionError("a restore must not write");
    }

    @Override
    public void delete(String name) {
      throw new AssertionError("a restore must not delete");
    }
  }
}
