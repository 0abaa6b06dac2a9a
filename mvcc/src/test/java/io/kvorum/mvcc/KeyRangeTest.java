package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeyRangeTest {
  private static final List<ByteString> KEYS =
      Stream.of("", "00", "0000", "00ff", "7f", "7f00", "7fff", "7fff01", "80", "fe", "ff", "ffff")
          .map(ByteString::fromHex)
          .toList();

  @Test
  void prefix_ofAnyBytes_containsExactlyTheKeysThatStartWithIt() {
    for (ByteString prefix : KEYS) {
      assertThat(KEYS.stream().filter(KeyRange.prefix(prefix)::contains))
          .containsExactlyElementsOf(KEYS.stream().filter(key -> key.startsWith(prefix)).toList());
    }
  }

  @Test
  void anyTwoRanges_intersected_containExactlyTheirCommonKeys() {
    List<KeyRange> ranges = new ArrayList<>();
    for (ByteString start : KEYS) {
      ranges.add(new KeyRange(start, Optional.empty()));
      KEYS.forEach(end -> ranges.add(new KeyRange(start, Optional.of(end))));
    }

    for (KeyRange first : ranges) {
      for (KeyRange second : ranges) {
        assertThat(KEYS.stream().filter(first.intersect(second)::contains).toList())
            .isEqualTo(KEYS.stream().filter(first::contains).filter(second::contains).toList());
      }
    }
  }
}
