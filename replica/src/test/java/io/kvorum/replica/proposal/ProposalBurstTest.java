package io.kvorum.replica.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class ProposalBurstTest {
  private final Queue<Runnable> loop = new ArrayDeque<>();
  private int wakes;
  private final ProposalBurst burst = new ProposalBurst(loop::add, () -> wakes++);

  @Test
  void proposals_ofOneTurnOfTheLoop_wakeTheLogOnceAtItsEnd() {
    burst.add();
    burst.add();
    assertThat(wakes).isZero();

    endTurn();

    assertThat(wakes).isOne();
    assertThat(loop).isEmpty();
  }

  @Test
  void nextTurn_wakesTheLogAgain() {
    burst.add();
    endTurn();

    burst.add();
    endTurn();

    assertThat(wakes).isEqualTo(2);
  }

  @Test
  void longTurn_wakesTheLogMeanwhile() {
    for (int i = 0; i < 32; i++) {
      burst.add();
    }

    assertThat(wakes).isOne();
    assertThat(loop).hasSize(1);
  }

  private void endTurn() {
    loop.remove().run();
  }
}
