package io.kvorum.benchmarks;

import java.util.List;

/// Computes the median. For an even number of samples, this is the mean of the middle two.
public final class Median {
  private Median() {}

  public static double of(List<Double> samples) {
    List<Double> sorted = samples.stream().sorted().toList();
    int middle = sorted.size() / 2;
    return sorted.size() % 2 == 1
        ? sorted.get(middle)
        : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
  }
}
