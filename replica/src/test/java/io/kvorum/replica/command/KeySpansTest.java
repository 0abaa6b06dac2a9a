package io.kvorum.replica.command;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeySpansTest {
  private static final List<ByteString> KEYS =
      Stream.of("a", "a\0", "a1", "b", "b\0", "c", "d", "d1", "e", "f")
          .map(ByteString::copyFromUtf8)
          .toList();

  private final Random random = new Random(38);

  private ByteString key() {
    return KEYS.get(random.nextInt(KEYS.size()));
  }

  private ByteString rangeEnd() {
    return switch (random.nextInt(6)) {
      case 0 -> ByteString.EMPTY;
      case 1 -> copyFromUtf8("\0");
      default -> key();
    };
  }

  @Test
  void randomSpans_intersectedWithRange_yieldEachCommonKeyOnceAndInOrder() {
    for (int round = 0; round < 5_000; round++) {
      KeySpans spans = new KeySpans();
      random.ints(random.nextInt(5)).forEach(_ -> spans.add(key(), rangeEnd()));
      KeyRange range = KeyRange.of(key(), rangeEnd());

      List<KeyRange> parts = spans.intersect(range);

      assertThat(parts).noneMatch(KeyRange::isEmpty).allMatch(spans::containsAll);
      assertThat(parts.stream().flatMap(part -> KEYS.stream().filter(part::contains)).toList())
          .isEqualTo(KEYS.stream().filter(range::contains).filter(spans::contains).toList());
    }
  }
}
