package io.kvorum.cli.server;

import io.kvorum.invariant.InvariantViolation;
import io.kvorum.mvcc.rocks.StorageFailure;
import io.kvorum.mvcc.rocks.StoreUnusable;
import io.kvorum.raft.LogRolledBack;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.replica.command.ProgramOutdated;
import io.kvorum.server.StartFailure;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Halts the process on a fatal error: an invariant violation, a failed write or fsync, or an
/// uncaught exception on a thread that owns state. It logs the cause and skips shutdown hooks,
/// because nothing must be sent, acknowledged or written after such a failure.
final class FatalErrors implements Thread.UncaughtExceptionHandler {
  private static final Logger log = LoggerFactory.getLogger(FatalErrors.class);

  /// An internal error, such as an invariant violation.
  static final int EXIT_BROKEN_PROGRAM = 70;

  /// A read, write or fsync of the log or the database failed (raft-W8: never retried).
  static final int EXIT_BROKEN_STORAGE = 74;

  /// The cluster uses a feature that this build does not support.
  static final int EXIT_OUTDATED_PROGRAM = 78;

  private static final String REPLACE =
      "remove this member from the cluster and add it again with empty data and log directories,"
          + " or restore a backup if it is the only member";

  private final AtomicBoolean halted = new AtomicBoolean();
  private final IntConsumer halt;

  /// Tests pass a `halt` that only records the exit status.
  FatalErrors(IntConsumer halt) {
    this.halt = halt;
  }

  static FatalErrors ofProcess() {
    return new FatalErrors(Runtime.getRuntime()::halt);
  }

  /// Logs the cause and halts the process. In tests, where `halt` returns, subsequent calls are
  /// ignored.
  void stop(Throwable cause) {
    if (!halted.compareAndSet(false, true)) {
      return;
    }
    int status = statusFor(cause);
    try {
      LoggingEventBuilder line = log.atError().addKeyValue("error", cause);
      if (status == EXIT_BROKEN_STORAGE) {
        line = line.addKeyValue("remedy", remedyFor(cause));
      }
      line.addKeyValue("status", status)
          .setCause(cause)
          .log(
              switch (status) {
                case EXIT_BROKEN_STORAGE -> "storage failure; stopping member";
                case EXIT_OUTDATED_PROGRAM ->
                    "the cluster uses features of a newer version; stopping member;"
                        + " upgrade it to that version";
                default -> "internal error; stopping member";
              });
    } finally {
      halt.accept(status);
    }
  }

  private static int statusFor(Throwable cause) {
    if (cause instanceof ProgramOutdated) {
      return EXIT_OUTDATED_PROGRAM;
    }
    return isStorage(cause) ? EXIT_BROKEN_STORAGE : EXIT_BROKEN_PROGRAM;
  }

  private static boolean isStorage(Throwable cause) {
    for (Throwable at = cause; at != null; at = at.getCause()) {
      if (at instanceof InvariantViolation) {
        return false;
      }
      if (at instanceof IOException
          || at instanceof LogRolledBack
          || at instanceof StorageFailure
          || at instanceof StoreUnusable) {
        return true;
      }
    }
    return false;
  }

  /// Returns whether startup failed because the log or the database is corrupt or inaccessible.
  static boolean isBrokenStorage(StartFailure failure) {
    for (Throwable at = failure; at != null; at = at.getCause()) {
      if (at instanceof StoreUnusable store) {
        return store.reason() == StoreUnusable.Reason.UNREADABLE
            || store.reason() == StoreUnusable.Reason.DISK_FULL;
      }
      if (at instanceof StorageFailure || isDamagedLog(at)) {
        return true;
      }
    }
    return false;
  }

  /// Returns the recommended operator action for a storage error.
  static String remedyFor(Throwable cause) {
    for (Throwable at = cause; at != null; at = at.getCause()) {
      if (isDamagedLog(at) || at instanceof LogRolledBack) {
        return REPLACE;
      }
    }
    return switch (StorageFailure.kindOf(cause)) {
      case DAMAGED -> REPLACE;
      case DISK_FULL -> "free some disk space, and start the member again";
      case TOO_MANY_OPEN_FILES -> "raise the open file limit and restart the member";
      case DEVICE ->
          "check the disk and the file's permissions, and start the member again; if the error"
              + " persists, "
              + REPLACE;
    };
  }

  private static boolean isDamagedLog(Throwable failure) {
    return failure instanceof UnusableLogException unusable
        && (unusable.reason() == UnusableLogException.Reason.CORRUPT
            || unusable.reason() == UnusableLogException.Reason.GAP);
  }

  @Override
  public void uncaughtException(Thread thread, Throwable error) {
    log.atError().addKeyValue("thread", thread.getName()).log("uncaught error");
    stop(error);
  }
}
