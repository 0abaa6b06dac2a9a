package io.kvorum.mvcc.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class BackgroundWriterTest {
  private final BackgroundWriter writer = new BackgroundWriter();

  @Test
  void begin_duringAnotherWrite_waitsForIt() {
    CountDownLatch written = new CountDownLatch(1);
    writer.submit(() -> {
      LockSupport.parkNanos(50_000_000);
      written.countDown();
      return 3;
    });

    writer.submit(() -> written.getCount() == 0 ? 4 : 0);

    writer.await();
    assertThat(writer.getAndResetBytesWritten()).isEqualTo(7);
    assertThat(writer.getAndResetBytesWritten()).isZero();
  }

  @Test
  void finish_afterAFailure_throwsItOnce() {
    StorageException failure = StorageException.corruption("no disk");
    writer.submit(() -> {
      throw failure;
    });

    assertThatThrownBy(writer::await).isSameAs(failure);
    assertThatCode(writer::await).doesNotThrowAnyException();
  }

  @Test
  void close_afterAFailure_returns() {
    writer.submit(() -> {
      throw StorageException.corruption("no disk");
    });

    assertThatCode(writer::close).doesNotThrowAnyException();
  }
}
