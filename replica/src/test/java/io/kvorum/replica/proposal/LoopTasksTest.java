package io.kvorum.replica.proposal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.replica.ManualLoop;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LoopTasksTest {
  private final ManualLoop loop = new ManualLoop();
  private final List<String> given = new ArrayList<>();

  @Test
  void oneAnswerOfABatchFails_theOthersAreGiven() {
    LoopTasks tasks = new LoopTasks();
    tasks.add(loop, () -> given.add("first"));
    tasks.add(
        loop,
        () -> {
          throw new OutOfMemoryError("no buffer for a large answer");
        });
    tasks.add(loop, () -> given.add("third"));

    tasks.dispatch();
    assertThatThrownBy(loop::runAll).isInstanceOf(OutOfMemoryError.class);
    loop.runAll();

    assertThat(given).containsExactly("first", "third");
  }
}
