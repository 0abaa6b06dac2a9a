package io.kvorum.client.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class RpcFutureTest {
  @Test
  void applicationCompletesTheFuture_itsStageRuns_callIsAlreadyCanceled() {
    List<Consumer<CompletableFuture<String>>> completions =
        List.of(
            future -> future.cancel(true),
            future -> future.complete("a default"),
            future -> future.orTimeout(1, TimeUnit.MILLISECONDS).isDone(),
            future -> future.completeOnTimeout("a default", 1, TimeUnit.MILLISECONDS).isDone());

    for (Consumer<CompletableFuture<String>> completion : completions) {
      CompletableFuture<String> call = new CompletableFuture<>();
      CompletableFuture<String> future = new RpcFuture<>(() -> call.cancel(false));
      CompletableFuture<Boolean> canceled = future.handle((value, failure) -> call.isCancelled());

      completion.accept(future);

      assertThat(canceled.join()).isTrue();
    }
  }
}
