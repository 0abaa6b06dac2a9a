package io.kvorum.mvcc.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PendingRowsTest {
  private static final int RUNS = 60;
  private static final int STEPS = 3_000;

  private final NavigableMap<byte[], byte[]> expected = new TreeMap<>(Arrays::compareUnsigned);
  private PendingRows rows = new PendingRows();

  @Test
  void rowsSetAndRemoved_inAnyOrder_matchSortedMap() {
    for (int seed = 0; seed < RUNS; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      expected.clear();
      rows = new PendingRows();
      int next = 0;
      for (int step = 0; step < STEPS; step++) {
        next = random.nextInt(8) == 0 ? random.nextInt(1 << 16) : next + random.nextInt(3);
        change(key(next), random);
        if (random.nextInt(500) == 0) {
          assertFound(random);
        }
      }
      assertRows();
      assertFound(random);
    }
  }

  private void change(byte[] key, SplittableRandom random) {
    if (random.nextInt(200) == 0 && !rows.isEmpty()) {
      int from = random.nextInt(rows.size());
      int end = Math.min(rows.size(), from + random.nextInt(300));
      for (int row = from; row < end; row++) {
        expected.remove(rows.key(row));
      }
      rows.removeRange(from, end);
    } else if (random.nextInt(2_000) == 0) {
      expected.clear();
      rows.clear();
    } else {
      byte[] value = {(byte) random.nextInt()};
      assertThat(rows.put(key, value)).isEqualTo(expected.put(key, value) != null);
    }
  }

  private void assertRows() {
    assertThat(rows.size()).isEqualTo(expected.size());
    int row = 0;
    for (Map.Entry<byte[], byte[]> each : expected.entrySet()) {
      assertThat(rows.key(row)).isEqualTo(each.getKey());
      assertThat(rows.value(row)).isEqualTo(each.getValue());
      row++;
    }
  }

  private void assertFound(SplittableRandom random) {
    for (int i = 0; i < 100; i++) {
      byte[] key = key(random.nextInt(1 << 16));
      assertThat(rows.get(key)).isEqualTo(expected.get(key));
      assertThat(rows.ceiling(key)).isEqualTo(expected.headMap(key, false).size());
    }
  }

  private static byte[] key(int number) {
    return new byte[] {(byte) (number >> 16), (byte) (number >> 8), (byte) number};
  }
}
