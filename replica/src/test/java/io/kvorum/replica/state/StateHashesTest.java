package io.kvorum.replica.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.state.StateHashes.Sample;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

/// Checks that members can compare their samples wherever each of them started and stopped.
class StateHashesTest {
  private static long state(long index) {
    return new SplittableRandom(index).nextLong();
  }

  private static List<Sample> samples(long start, long applied) {
    return samples(start, applied, StateHashesTest::state);
  }

  private static List<Sample> samples(long start, long applied, LongUnaryOperator state) {
    StateHashes hashes = new StateHashes(start, state.applyAsLong(start));
    for (long index = start + 1; index <= applied; index++) {
      hashes.record(index, state.applyAsLong(index));
    }
    return hashes.samples();
  }

  private static boolean conflict(List<Sample> ours, List<Sample> theirs) {
    for (Sample a : ours) {
      for (Sample b : theirs) {
        if (a.lastIndex() == b.lastIndex() && a.length() == b.length() && a.hash() != b.hash()) {
          return true;
        }
      }
    }
    return false;
  }

  @Test
  void thirteenEntries_recorded_keepsTwoRangesOfEachLength() {
    assertThat(samples(0, 13))
        .extracting(sample -> sample.lastIndex() - sample.length() + 1 + ".." + sample.lastIndex())
        .containsExactlyInAnyOrder("12..12", "13..13", "10..11", "12..13", "4..7", "8..11");
  }

  @Test
  void joiningMember_nothingApplied_hasNoSamples() {
    assertThat(samples(0, 0)).isEmpty();
  }

  @Test
  void sameStates_anyStartAndLag_neverConflict() {
    List<Sample> reference = samples(1, 60);

    for (int start = 0; start <= 70; start++) {
      for (int applied = start; applied <= 130; applied++) {
        assertThat(conflict(reference, samples(start, applied)))
            .as("from %d to %d", start, applied)
            .isFalse();
      }
    }
  }

  @Test
  void idleCluster_memberRestarted_sharesTheLastIndex() {
    assertThat(samples(1, 1024)).containsAll(samples(1024, 1024));
  }

  @Test
  void laggingMember_compared_sharesARangeWithinTwiceTheLag() {
    long slow = 1_000_003;
    List<Sample> behind = samples(1, slow);

    for (long lag : new long[] {1, 2, 63, 5_000, 100_000}) {
      assertThat(samples(1, slow + lag))
          .as("lag %d", lag)
          .anyMatch(sample -> behind.contains(sample) && sample.lastIndex() > slow - 2 * lag);
    }
  }

  @Test
  void oneStateDiffers_laterStatesAgree_stillConflict() {
    List<Sample> correct = samples(1, 300);

    for (long wrong = 128; wrong <= 300; wrong++) {
      long index = wrong;
      assertThat(conflict(correct, samples(1, 300, i -> i == index ? 7 : state(i))))
          .as("entry %d", wrong)
          .isTrue();
    }
  }
}
