package io.kvorum.server.transport.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClientEventLoopTest {
  private final NettyEventLoops loops = NettyEventLoops.start(1);
  private final ClientEventLoop loop = (ClientEventLoop) loops.group().next();
  private final AtomicInteger backlogDone = new AtomicInteger();
  private final CompletableFuture<Integer> backlogDoneBefore = new CompletableFuture<>();

  @AfterEach
  void stop() {
    loops.close();
  }

  @Test
  void backlogOfWriteResults_regularTaskArrives_runsFirst() throws Exception {
    loop.execute(() -> {
      for (int i = 0; i < 1_000; i++) {
        loop.writeQueue.execute(backlogDone::incrementAndGet);
      }
      loop.execute(() -> backlogDoneBefore.complete(backlogDone.get()));
    });

    assertThat(backlogDoneBefore.get()).isLessThan(3);
  }

  @Test
  void backlogOfRegularTasks_keepAliveArrives_runsFirst() throws Exception {
    loop.execute(() -> {
      for (int i = 0; i < 1_000; i++) {
        loop.execute(backlogDone::incrementAndGet);
      }
      loop.livenessQueue.execute(() -> backlogDoneBefore.complete(backlogDone.get()));
    });

    assertThat(backlogDoneBefore.get()).isLessThan(3);
  }

  @Test
  void sleepingLoop_anotherThreadAddsTasks_wakesUpForEach() throws Exception {
    loop.submit(() -> {}).sync(); // starts the thread

    for (int i = 0; i < 5_000; i++) {
      CompletableFuture.runAsync(backlogDone::incrementAndGet, loop.writeQueue).get();
    }

    assertThat(backlogDone).hasValue(5_000);
  }
}
