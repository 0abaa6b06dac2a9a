package io.kvorum.mvcc.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class BackgroundWriterTest {
  private final BackgroundWriter writes = new BackgroundWriter();

  @Test
  void begin_duringAnotherWrite_waitsForIt() {
    CountDownLatch written = new CountDownLatch(1);
    writes.submit(
        () -> {
          LockSupport.parkNanos(50_000_000);
          written.countDown();
          return 3;
        });

    writes.submit(() -> written.getCount() == 0 ? 4 : 0);

    writes.await();
    assertThat(writes.getAndResetBytes()).isEqualTo(7);
    assertThat(writes.getAndResetBytes()).isZero();
  }

  @Test
  void finish_afterAFailure_throwsItOnce() {
    StorageException failure = StorageException.corruption("no disk");
    writes.submit(
        () -> {
          throw failure;
        });

    assertThatThrownBy(writes::await).isSameAs(failure);
    assertThatCode(writes::await).doesNotThrowAnyException();
  }

  @Test
  void close_afterAFailure_returns() {
    writes.submit(
        () -> {
          throw StorageException.corruption("no disk");
        });

    assertThatCode(writes::close).doesNotThrowAnyException();
  }
}
