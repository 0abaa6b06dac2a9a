package io.kvorum.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SingleFlightTest {
  private final List<CompletableFuture<String>> runs = new ArrayList<>();
  private final SingleFlight<String> flight =
      new SingleFlight<>(() -> {
        runs.add(new CompletableFuture<>());
        return runs.getLast();
      });

  @Test
  void taskInFlight_secondCaller_sharesItsResult() {
    CompletableFuture<String> first = flight.get();
    CompletableFuture<String> second = flight.get();

    runs.getFirst().complete("result");

    assertThat(runs).hasSize(1);
    assertThat(first).isCompletedWithValue("result");
    assertThat(second).isCompletedWithValue("result");
  }

  @Test
  void taskFailed_nextCaller_runsItAgain() {
    CompletableFuture<String> first = flight.get();
    runs.getFirst().completeExceptionally(new IllegalStateException());

    CompletableFuture<String> second = flight.get();

    assertThat(first).isCompletedExceptionally();
    assertThat(second).isNotDone();
    assertThat(runs).hasSize(2);
  }
}
