package io.kvorum.replica.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class WakeupCoalescerTest {
  private final Queue<Runnable> loop = new ArrayDeque<>();
  private int wakeups;
  private final WakeupCoalescer coalescer = new WakeupCoalescer(loop::add, () -> wakeups++);

  @Test
  void proposals_inOneLoopIteration_wakeLogOnceAtEnd() {
    coalescer.add();
    coalescer.add();
    assertThat(wakeups).isZero();

    finishIteration();

    assertThat(wakeups).isOne();
    assertThat(loop).isEmpty();
  }

  @Test
  void nextIteration_wakesLogAgain() {
    coalescer.add();
    finishIteration();

    coalescer.add();
    finishIteration();

    assertThat(wakeups).isEqualTo(2);
  }

  @Test
  void longIteration_wakesLogEarly() {
    for (int i = 0; i < 32; i++) {
      coalescer.add();
    }

    assertThat(wakeups).isOne();
    assertThat(loop).hasSize(1);
  }

  private void finishIteration() {
    loop.remove().run();
  }
}
