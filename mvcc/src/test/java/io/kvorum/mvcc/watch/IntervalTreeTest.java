package io.kvorum.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IntervalTreeTest {
  private int prefixBytes;

  private ByteString key(int number) {
    byte[] key = new byte[prefixBytes + 2];
    // Some bytes are above 0x7f, because keys are ordered as unsigned bytes.
    key[prefixBytes] = (byte) (number * 5);
    key[prefixBytes + 1] = (byte) (number % 3);
    return ByteString.copyFrom(key);
  }

  private KeyRange randomRange(SplittableRandom random) {
    int start = random.nextInt(50);
    Optional<ByteString> end =
        random.nextInt(10) == 0
            ? Optional.empty()
            : Optional.of(key(start + 1 + random.nextInt(50 - start)));
    return new KeyRange(key(start), end);
  }

  private static List<KeyRange> rangesContaining(IntervalTree index, ByteString key) {
    List<KeyRange> ranges = new ArrayList<>();
    index.find(key, group -> ranges.add(group.range()));
    return ranges;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, IntervalTree.MAX_BOUND_BYTES - 1, IntervalTree.MAX_BOUND_BYTES})
  void randomRanges_addedAndRemoved_matchLinearSearch(int commonPrefixBytes) {
    prefixBytes = commonPrefixBytes;
    SplittableRandom random = new SplittableRandom(11);
    IntervalTree index = new IntervalTree();
    Set<KeyRange> model = new LinkedHashSet<>();
    for (int step = 0; step < (prefixBytes == 0 ? 1_000 : 60); step++) {
      if (model.isEmpty() || random.nextInt(5) > 1) {
        KeyRange range = randomRange(random);
        assertThat(index.getOrCreate(range)).isSameAs(index.getOrCreate(range));
        model.add(range);
      } else {
        KeyRange victim = List.copyOf(model).get(random.nextInt(model.size()));
        index.remove(victim);
        model.remove(victim);
      }

      ByteString key = key(random.nextInt(51));
      assertThat(rangesContaining(index, key))
          .containsExactlyInAnyOrderElementsOf(
              model.stream().filter(range -> range.contains(key)).toList());
      assertThat(index.size()).isEqualTo(model.size());
    }
  }

  @Test
  void ascendingRanges_added_staysBalanced() {
    IntervalTree index = new IntervalTree();
    for (int i = 0; i < 10_000; i++) {
      ByteString start = ByteString.copyFromUtf8(String.format("key/%05d/", i));
      index.getOrCreate(new KeyRange(start, Optional.of(start.concat(key(1)))));
    }

    // The limit is 1.45 log2(10,000) = 19.3.
    assertThat(index.height()).isLessThanOrEqualTo(19);
  }
}
