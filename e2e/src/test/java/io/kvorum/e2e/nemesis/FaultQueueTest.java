package io.kvorum.e2e.nemesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.ArrayDeque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FaultQueueTest {
  private static FaultQueue queue(String faults, FaultKind... first) {
    return new FaultQueue(
        FaultKind.select(faults), new ArrayDeque<>(List.of(first)), new SplittableRandom(7));
  }

  @Test
  void allFaults_next_returnsEachKindBeforeRepeatingOne() {
    FaultQueue queue = queue("all");

    Stream<FaultKind> round = Stream.generate(queue::next).limit(FaultKind.values().length);

    assertThat(round).containsExactlyInAnyOrder(FaultKind.values());
  }

  @Test
  void damageInEffect_nextOverlapping_leavesOtherLossesOfDataForLater() {
    FaultQueue queue = queue("all", FaultKind.ALTER_VALUE, FaultKind.REPLACE, FaultKind.ISOLATE);

    assertThat(queue.next(FaultKind.WIPE_DISK::allows)).contains(FaultKind.ISOLATE);
    assertThat(queue.next()).isEqualTo(FaultKind.ALTER_VALUE);
    assertThat(queue.next()).isEqualTo(FaultKind.REPLACE);
  }

  @Test
  void onlyDamagesSelected_nextOverlapping_returnsNone() {
    assertThat(queue("damage").next(FaultKind.WIPE_DISK::allows)).isEmpty();
  }

  @Test
  void kindsAndGroups_select_returnsTheirUnion() {
    assertThat(FaultKind.select("transient,wipe-disk"))
        .contains(FaultKind.KILL_ALL, FaultKind.WIPE_DISK)
        .doesNotContain(FaultKind.FILL_QUOTA);
  }

  @Test
  void unknownName_select_listsTheFaults() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> FaultKind.select("wipe"))
        .withMessageContaining("WIPE_DISK");
  }
}
