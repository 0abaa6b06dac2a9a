package io.kvorum.admin.clients;

import static io.kvorum.server.admission.LoadCounter.MessageKind.READ_REQUEST;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LoadSketchTest {
  private static final int CAPACITY = 32;
  private static final int MESSAGES = 50_000;

  private final LoadSketch<Integer> sketch = new LoadSketch<>(CAPACITY);
  private final Map<Integer, Long> exact = new HashMap<>();

  private void add(int key) {
    sketch.add(key, READ_REQUEST, 1);
    exact.merge(key, 1L, Long::sum);
  }

  private Map<Integer, Long> estimates() {
    Map<Integer, Long> estimates = new HashMap<>();
    sketch.forEach((key, load) -> estimates.put(key, load.toLoad(1).getReads()));
    return estimates;
  }

  @Test
  void keysThatFit_added_countsAreExact() {
    Random random = new Random(1);
    random.ints(1_000, 0, CAPACITY).forEach(this::add);

    assertThat(estimates()).hasSize(CAPACITY).isEqualTo(exact);
  }

  @ParameterizedTest
  @ValueSource(ints = {40, 1_000, 1_000_000})
  void skewedKeys_added_everyCountIsWithinErrorBound(int keys) {
    Random random = new Random(keys);
    random.doubles(MESSAGES).forEach(uniform -> add((int) Math.pow(keys, uniform)));

    Map<Integer, Long> estimates = estimates();
    exact.forEach((key, count) ->
        assertThat(estimates.getOrDefault(key, 0L))
            .isBetween(count - MESSAGES / (CAPACITY + 1), count));
  }

  @Test
  void floodOfDistinctKeys_busyKeyStartsLate_isFoundInBoundedMemory() {
    for (int i = 1; i <= MESSAGES; i++) {
      add(i);
      if (i > MESSAGES / 2 && i % 5 == 0) {
        add(0);
      }
      assertThat(estimates().size()).isLessThanOrEqualTo(CAPACITY);
    }

    assertThat(estimates().get(0)).isBetween(4_990L, 5_000L);
  }
}
