package io.kvorum.mvcc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.RecordEncoder;
import io.kvorum.mvcc.rocks.RecordEncoder.ValueField;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Tests the ring buffer of recent records (decision 8).
class RecordCacheTest {
  private static final int CAPACITY = 1 << 14;

  private final RecordCache cache = new RecordCache(CAPACITY);

  @Test
  void randomKeys_addedAndEvicted_onlyLatestRecordIsFound() {
    Random random = new Random(17);
    Map<Integer, StoredRecord> latest = new HashMap<>();
    int found = 0;
    for (int revision = 2; revision < 50_000; revision++) {
      int key = random.nextInt(60);
      switch (random.nextInt(20)) {
        case 0 -> {
          cache.invalidate(key(key));
          latest.remove(key);
        }
        case 1 -> {
          if (random.nextInt(20) == 0) {
            cache.clear();
            latest.clear();
          }
        }
        default -> {
          StoredRecord record = put(revision, value(revision, random.nextInt(400)));
          cache.add(key(key), record, -revision);
          latest.put(key, record);
        }
      }
      int queried = random.nextInt(60);
      RecordCache.Entry entry = cache.find(key(queried));
      if (entry != null) {
        found++;
        StoredRecord expected = latest.get(queried);
        assertNotNull(expected, "found a record of key " + queried + " that was forgotten");
        assertArrayEquals(expected.bytes(), entry.record().bytes());
        assertEquals(-expected.modRevision(), entry.hash());
      }
    }
    assertTrue(found > 20_000, "found only " + found);
  }

  @Test
  void recordNewerThanCurrentRevision_lookup_misses() {
    cache.add(key(1), put(7, new byte[10]), 0);

    assertNull(cache.find(key(1), 6));
    assertNotNull(cache.find(key(1), 7));
  }

  @Test
  void recordTooLargeForRing_added_evictsOlderRecord() {
    cache.add(key(1), put(7, new byte[10]), 0);
    cache.add(key(1), put(8, new byte[CAPACITY]), 0);

    assertNull(cache.find(key(1)));
  }

  @Test
  void keyLongerThanRing_lookup_misses() {
    assertNull(cache.find(new byte[2 * CAPACITY]));
  }

  @Test
  void clearedRing_lookup_findsOnlyNewRecords() {
    cache.add(key(1), put(7, new byte[10]), 0);
    cache.clear();
    cache.add(key(2), put(7, new byte[10]), 0);

    assertNull(cache.find(key(1)));
    assertNotNull(cache.find(key(2)));
  }

  /// Revision r changes key r mod `keys`, so a reader can compute the latest record of a key at its
  /// revision.
  @Test
  void ringOverwrittenDuringRead_lookup_returnsLatestVisibleRecordOrMisses() throws Exception {
    int keys = 40;
    long last = 400_000;
    AtomicLong currentRevision = new AtomicLong();
    AtomicLong seeds = new AtomicLong();
    Callable<Long> reader =
        () -> {
          SplittableRandom random = new SplittableRandom(seeds.incrementAndGet());
          long found = 0;
          while (currentRevision.get() < last) {
            int key = random.nextInt(keys);
            long pinned = currentRevision.get();
            StoredRecord record = cache.find(key(key), pinned);
            if (record != null) {
              found++;
              assertEquals(pinned - Math.floorMod(pinned - key, keys), record.modRevision());
              byte[] value =
                  Arrays.copyOfRange(
                      record.bytes(),
                      record.valueOffset(),
                      record.valueOffset() + record.valueSize());
              assertArrayEquals(value(record.modRevision(), value.length), value);
            }
          }
          return found;
        };
    try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
      List<Future<Long>> readers = new ArrayList<>();
      try {
        for (int i = 0; i < 2; i++) {
          readers.add(threads.submit(reader));
        }
        Random random = new Random(18);
        for (long revision = 2; revision <= last; revision++) {
          StoredRecord record = put(revision, value(revision, random.nextInt(700)));
          cache.add(key((int) (revision % keys)), record, revision);
          currentRevision.set(revision);
        }
      } finally {
        currentRevision.set(last);
      }
      long found = 0;
      for (Future<Long> one : readers) {
        found += one.get();
      }
      assertTrue(found > 0, "nothing was found");
    }
  }

  private static byte[] key(int number) {
    return ("key-" + number).getBytes(US_ASCII);
  }

  private static byte[] value(long revision, int length) {
    byte[] value = new byte[length];
    Arrays.fill(value, (byte) revision);
    return value;
  }

  private static StoredRecord put(long revision, byte[] value) {
    return RecordEncoder.forRevision(revision, 0, 0)
        .encodePut(null, ValueField.inline(ByteString.copyFrom(value)), 0);
  }
}
