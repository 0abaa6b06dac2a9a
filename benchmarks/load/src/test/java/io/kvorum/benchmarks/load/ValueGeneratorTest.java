package io.kvorum.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;

class ValueGeneratorTest {
  private final SplittableRandom random = new SplittableRandom(17);

  @Test
  void randomValues_generated_areDistinctAndIncompressible() throws IOException {
    List<ByteString> values = generate(ValueGenerator.random(251), 10_000);

    assertThat(values.stream().distinct().count()).isEqualTo(10_000);
    assertThat(values).allMatch(value -> value.size() == 251);
    assertThat(compressionRatio(ByteString.copyFrom(values.subList(0, 100)))).isLessThan(1);
  }

  @Test
  void pods_generated_areDistinctAndCompressible() throws IOException {
    List<ByteString> values = generate(ValueGenerator.pods(), 1_000);

    assertThat(values.stream().distinct().count()).isEqualTo(1_000);
    assertThat(values).allMatch(value -> value.size() == 8192);
    assertThat(compressionRatio(values.getFirst())).isBetween(3.5, 5.5);
  }

  private List<ByteString> generate(ValueGenerator generator, int count) {
    return Stream.generate(() -> generator.next(random)).limit(count).toList();
  }

  private static double compressionRatio(ByteString value) throws IOException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (DeflaterOutputStream out = new DeflaterOutputStream(compressed)) {
      value.writeTo(out);
    }
    return value.size() / (double) compressed.size();
  }
}
