package io.kvorum.common;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class InvariantTest {
  @Test
  void falseCondition_checked_throwsWithItsValues() {
    long term = 3;

    assertThatThrownBy(() -> Invariant.check(term >= 17, "term %d is behind %d", term, 17))
        .isInstanceOf(InvariantViolationException.class)
        .hasMessage("term 3 is behind 17");
  }

  @Test
  void trueCondition_checked_doesNotFormatTheMessage() {
    assertThatCode(() -> Invariant.check(true, "never shown: %d", 17)).doesNotThrowAnyException();
  }

  @Test
  void confinedState_accessedByAnotherThread_fails() throws InterruptedException {
    OwnerThread owner = new OwnerThread("Ledger");
    Thread first = new Thread(owner::check, "apply");
    first.start();
    first.join();

    assertThatThrownBy(owner::check)
        .isInstanceOf(InvariantViolationException.class)
        .hasMessageContaining("owned by thread apply");
  }
}
