package io.kvorum.chain;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs [Chain]s. `-Dkvorum.seed` sets the first of the new seeds, and `-Dkvorum.chains` their
/// number.
@Tag("slow")
class ChainIT {
  /// Chosen so that they take every step, and begin in each of the three ways.
  private static final List<Long> SAMPLE = List.of(1L, 2L, 18L);

  @TempDir private Path directory;

  @Test
  void sampleOfChains_inOneJvm_keepsEverything() throws IOException {
    Set<Step> missingSteps = EnumSet.complementOf(EnumSet.of(Step.START_ON_RELEASED_DIRECTORY));

    for (long seed : SAMPLE) {
      run(seed, new InJvmProgram(), Optional.empty()).forEach(missingSteps::remove);
    }

    assertThat(missingSteps).isEmpty();
  }

  @Tag("full")
  @ParameterizedTest
  @MethodSource("newSeeds")
  void newChain_inOneJvm_keepsEverything(long seed) throws IOException {
    assertThat(run(seed, new InJvmProgram(), Optional.empty())).hasSize(Chain.STEPS);
  }

  @Tag("full")
  @ParameterizedTest
  @MethodSource("newSeeds")
  void newChain_inProcesses_keepsEverything(long seed) throws IOException {
    Optional<Program> released = Optional.of(ProcessProgram.latestRelease());

    assertThat(run(seed, ProcessProgram.kvorum(), released)).hasSize(Chain.STEPS);
  }

  static LongStream newSeeds() {
    return LongStream.range(0, Long.getLong("kvorum.chains", 20)).map(i -> Seeds.current() + i);
  }

  private List<Step> run(long seed, Program kvorum, Optional<Program> released) throws IOException {
    Path files = Files.createDirectory(directory.resolve(Long.toString(seed)));
    try (Chain chain = new Chain(seed, files, kvorum, released)) {
      List<Step> steps = chain.run();
      System.out.println("seed " + seed + ": " + steps);
      return steps;
    }
  }
}
