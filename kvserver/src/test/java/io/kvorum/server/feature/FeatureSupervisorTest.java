package io.kvorum.server.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.common.InvariantViolationException;
import io.kvorum.mvcc.rocks.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class FeatureSupervisorTest {
  private final AtomicLong nanos = new AtomicLong();
  private final List<Throwable> fatal = new CopyOnWriteArrayList<>();
  private final List<Long> startSeconds = new ArrayList<>();
  private final FeatureSupervisor supervisor =
      new FeatureSupervisor("archive", fatal::add, nanos::get);

  @AfterEach
  void stop() {
    supervisor.stop();
  }

  private void recordStart() {
    startSeconds.add(Duration.ofNanos(nanos.get()).toSeconds());
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      supervisor.tick(nanos.addAndGet(Duration.ofSeconds(1).toNanos()));
    }
  }

  private static void raise(Throwable failure) {
    throw new CompletionException(failure);
  }

  static Stream<Throwable> bugs() {
    return Stream.of(
        new IllegalStateException(),
        new InvariantViolationException("bug"),
        new StackOverflowError(),
        new NoClassDefFoundError());
  }

  @ParameterizedTest
  @MethodSource("bugs")
  void task_throws_stopsTheOtherTasksButNotTheMember(Throwable bug) {
    List<Long> ticks = new ArrayList<>();
    supervisor.start(scope -> {
      scope.onTick(ticks::add);
      scope.executor().execute(() -> raise(bug));
    });

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(supervisor.report()).isPresent());
    supervisor.tick(0);

    assertThat(supervisor.report().orElseThrow().getException())
        .isEqualTo(bug.getClass().getSimpleName());
    assertThat(ticks).isEmpty();
    assertThat(fatal).isEmpty();
  }

  static Stream<Throwable> fatalErrors() {
    return Stream.of(
        StorageException.corruption("damaged"),
        new IllegalStateException(StorageException.corruption("damaged")),
        new OutOfMemoryError());
  }

  @ParameterizedTest
  @MethodSource("fatalErrors")
  void task_hitsAnErrorOfTheStoreOrTheHeap_stopsTheMember(Throwable error) {
    supervisor.start(scope -> scope.onTick(_ -> raise(error)));

    pass(1);

    assertThat(fatal).containsExactly(error);
  }

  @Test
  void work_alwaysFails_isRestartedWithBackoff() {
    supervisor.start(scope -> {
      recordStart();
      throw new IllegalStateException();
    });

    pass(200);

    assertThat(startSeconds).containsExactly(0L, 1L, 3L, 7L, 15L, 31L, 63L, 127L, 191L);
  }

  @Test
  void hook_failsOnce_isReportedForTenMinutes() {
    supervisor.start(scope -> recordStart());

    supervisor.run(() -> raise(new IllegalStateException()));
    pass(599);

    assertThat(startSeconds).containsExactly(0L, 1L);
    assertThat(supervisor.report().orElseThrow().getRestarted()).isTrue();
    pass(1);
    assertThat(supervisor.report()).isEmpty();
  }

  @Test
  void failure_anotherTaskStillRuns_restartsOnlyOnceThatHasReturned() throws Exception {
    CountDownLatch running = new CountDownLatch(1);
    Semaphore release = new Semaphore(0);
    supervisor.start(scope -> {
      recordStart();
      if (startSeconds.size() == 1) {
        scope
            .executor()
            .execute(() -> {
              running.countDown();
              release.acquireUninterruptibly();
            });
      }
    });
    running.await();

    supervisor.run(() -> raise(new IllegalStateException()));
    pass(1000);

    assertThat(supervisor.report().orElseThrow().getRestarted()).isFalse();
    release.release();
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          pass(1);
          assertThat(startSeconds).hasSize(2);
        });
  }

  @Test
  void failedWork_stopped_isNotRestarted() {
    supervisor.start(scope -> recordStart());
    supervisor.run(() -> raise(new IllegalStateException()));

    supervisor.stop();
    pass(100);

    assertThat(startSeconds).containsExactly(0L);
  }
}
