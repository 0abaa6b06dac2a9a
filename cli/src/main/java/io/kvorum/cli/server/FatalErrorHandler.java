package io.kvorum.cli.server;

import io.kvorum.common.InvariantViolationException;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.raft.LogRolledBackException;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.server.StartupException;
import java.io.IOException;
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

  private static final String REPLACE_MEMBER_REMEDY =
      "remove this member from the cluster and add it again with empty data and log directories,"
          + " or restore a backup if it is the only member";

  private final AtomicBoolean halted = new AtomicBoolean();
  private final IntConsumer halt;

  /// Tests pass a `halt` that only records the exit status.
  FatalErrorHandler(IntConsumer halt) {
    this.halt = halt;
  }

  static FatalErrorHandler forProcess() {
    return new FatalErrorHandler(Runtime.getRuntime()::halt);
  }

  /// Logs the cause and halts the process. In tests, where `halt` returns, subsequent calls are
  /// ignored.
  void stop(Throwable cause) {
    if (!halted.compareAndSet(false, true)) {
      return;
    }
    int status = statusFor(cause);
    try {
      LoggingEventBuilder event = log.atError().addKeyValue("error", cause);
      if (status == EXIT_STORAGE_ERROR) {
        event = event.addKeyValue("remedy", remedyFor(cause));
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

  private static int statusFor(Throwable cause) {
    if (cause instanceof IncompatibleVersionException) {
      return EXIT_UPGRADE_REQUIRED;
    }
    return isStorageError(cause) ? EXIT_STORAGE_ERROR : EXIT_INTERNAL_ERROR;
  }

  private static boolean isStorageError(Throwable cause) {
    for (Throwable current = cause; current != null; current = current.getCause()) {
      if (current instanceof InvariantViolationException) {
        return false;
      }
      if (current instanceof IOException
          || current instanceof LogRolledBackException
          || current instanceof StorageException
          || current instanceof StoreOpenException) {
        return true;
      }
    }
    return false;
  }

  /// Returns whether startup failed because the log or the database is corrupt or inaccessible.
  static boolean isCausedByStorage(StartupException failure) {
    for (Throwable current = failure; current != null; current = current.getCause()) {
      if (current instanceof StoreOpenException store) {
        return store.reason() == StoreOpenException.Reason.UNREADABLE
            || store.reason() == StoreOpenException.Reason.DISK_FULL;
      }
      if (current instanceof StorageException || isCorruptLog(current)) {
        return true;
      }
    }
    return false;
  }

  /// Returns the recommended operator action for a storage error.
  static String remedyFor(Throwable cause) {
    for (Throwable current = cause; current != null; current = current.getCause()) {
      if (isCorruptLog(current) || current instanceof LogRolledBackException) {
        return REPLACE_MEMBER_REMEDY;
      }
    }
    return switch (StorageException.kindOf(cause)) {
      case CORRUPTION -> REPLACE_MEMBER_REMEDY;
      case DISK_FULL -> "free up disk space and restart the member";
      case TOO_MANY_OPEN_FILES -> "raise the open file limit and restart the member";
      case IO_ERROR ->
          "check the disk and file permissions, then restart the member; if the error"
              + " persists, "
              + REPLACE_MEMBER_REMEDY;
    };
  }

  private static boolean isCorruptLog(Throwable failure) {
    return failure instanceof UnusableLogException unusable
        && (unusable.reason() == UnusableLogException.Reason.CORRUPT
            || unusable.reason() == UnusableLogException.Reason.GAP);
  }

  @Override
  public void uncaughtException(Thread thread, Throwable error) {
    log.atError().addKeyValue("thread", thread.getName()).log("uncaught exception");
    stop(error);
  }
}
