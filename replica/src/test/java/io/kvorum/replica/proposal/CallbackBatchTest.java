package io.kvorum.replica.proposal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.replica.ManualLoop;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CallbackBatchTest {
  private final ManualLoop loop = new ManualLoop();
  private final List<String> delivered = new ArrayList<>();

  @Test
  void oneCallbackInBatchThrows_othersStillRun() {
    CallbackBatch tasks = new CallbackBatch();
    tasks.add(loop, () -> delivered.add("first"));
    tasks.add(
        loop,
        () -> {
          throw new OutOfMemoryError("no buffer for a large response");
        });
    tasks.add(loop, () -> delivered.add("third"));

    tasks.dispatch();
    assertThatThrownBy(loop::runAll).isInstanceOf(OutOfMemoryError.class);
    loop.runAll();

    assertThat(delivered).containsExactly("first", "third");
  }
}
