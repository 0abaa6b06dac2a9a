package io.kvorum.cli.server;

import io.kvorum.server.lifecycle.FailureKind;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Halts the process on a fatal error: an invariant violation, a failed write or fsync, or an
/// uncaught exception on a thread that owns state. It logs the cause and skips shutdown hooks,
/// because nothing may be sent, acknowledged or written after such a failure.
final class FatalErrorHandler implements Thread.UncaughtExceptionHandler {
  private static final Logger log = LoggerFactory.getLogger(FatalErrorHandler.class);

  /// An internal error, such as an invariant violation.
  static final int EXIT_INTERNAL_ERROR = 70;

  /// A read, write or fsync of the log or the database failed (raft-W8: never retried).
  static final int EXIT_STORAGE_ERROR = 74;

  /// The cluster uses a feature that this build does not support.
  static final int EXIT_UPGRADE_REQUIRED = 78;

  private final AtomicBoolean halted = new AtomicBoolean();
  private final IntConsumer halt;

  /// Tests pass a `halt` that only records the exit status.
  FatalErrorHandler(IntConsumer halt) {
    this.halt = halt;
  }

  static FatalErrorHandler forProcess() {
    return new FatalErrorHandler(ImmediateExit::exit);
  }

  /// Logs the cause and halts the process. In tests, where `halt` returns, subsequent calls are
  /// ignored.
  void stop(Throwable cause) {
    if (!halted.compareAndSet(false, true)) {
      return;
    }
    FailureKind kind = FailureKind.of(cause);
    int status =
        kind == FailureKind.UPGRADE_REQUIRED
            ? EXIT_UPGRADE_REQUIRED
            : kind.remedy().isPresent() ? EXIT_STORAGE_ERROR : EXIT_INTERNAL_ERROR;
    try {
      LoggingEventBuilder event = log.atError().addKeyValue("error", cause);
      if (status == EXIT_STORAGE_ERROR) {
        event = event.addKeyValue("remedy", kind.remedy().orElseThrow());
      }
      event
          .addKeyValue("status", status)
          .setCause(cause)
          .log(
              switch (status) {
                case EXIT_STORAGE_ERROR -> "storage failure; stopping member";
                case EXIT_UPGRADE_REQUIRED ->
                    "the cluster uses features of a newer version; stopping member;"
                        + " upgrade it to that version";
                default -> "internal error; stopping member";
              });
    } finally {
      halt.accept(status);
    }
  }

  @Override
  public void uncaughtException(Thread thread, Throwable error) {
    log.atError().addKeyValue("thread", thread.getName()).log("uncaught exception");
    stop(error);
  }
}
