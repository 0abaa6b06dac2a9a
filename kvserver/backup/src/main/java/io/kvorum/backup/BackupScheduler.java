package io.kvorum.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Periodically writes and verifies a backup. The first backup runs shortly after startup unless a
/// recent one already exists.
///
/// If the disk is full, the oldest backups are deleted to make room. If the backup still fails, the
/// member keeps serving and retries after a delay.
///
/// [#tick] runs on the `clock` thread. Backups run in the background, one at a time.
public final class BackupScheduler {
  private static final Logger log = LoggerFactory.getLogger(BackupScheduler.class);
  private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(5);

  private final Duration interval;
  private final BackupDirectory files;
  private final BackupSource source;
  private final Verifier verifier;
  private final Executor executor;
  private final InstantSource clock;
  private final AtomicBoolean isRunning = new AtomicBoolean();
  private final AtomicLong failures = new AtomicLong();
  private volatile OptionalLong nextRunNanos = OptionalLong.empty(); // empty means due now
  private volatile Optional<BackupDirectory.Backup> latest = Optional.empty();
  private volatile boolean isFailing;

  /// @param clock the wall clock, used for file names
  public BackupScheduler(
      Duration interval,
      BackupDirectory files,
      BackupSource source,
      Verifier verifier,
      Executor executor,
      InstantSource clock) {
    this.interval = interval;
    this.files = files;
    this.source = source;
    this.verifier = verifier;
    this.executor = executor;
    this.clock = clock;
  }

  /// Reads a whole backup and throws if it is not restorable.
  @FunctionalInterface
  public interface Verifier {
    BackupSummary verify(Path file) throws IOException;
  }

  /// Starts a backup if one is due.
  public void tick(long nowNanos) {
    OptionalLong due = nextRunNanos;
    boolean isDue = due.isEmpty() || nowNanos - due.getAsLong() >= 0;
    if (isDue && isRunning.compareAndSet(false, true)) {
      executor.execute(() -> run(nowNanos));
    }
  }

  private void run(long startNanos) {
    Duration delay = interval;
    try {
      latest = files.latest(clock.instant());
      Duration remaining = timeUntilDue();
      if (remaining.isPositive()) {
        delay = remaining;
      } else {
        write();
      }
      isFailing = false;
    } catch (IOException e) {
      if (Thread.currentThread().isInterrupted()) {
        return; // shutting down
      }
      failures.incrementAndGet();
      isFailing = true;
      delay = interval.compareTo(MAX_RETRY_DELAY) < 0 ? interval : MAX_RETRY_DELAY;
      log.atError().setCause(e).addKeyValue("next-attempt-in", delay).log("failed to write backup");
    }
    nextRunNanos = OptionalLong.of(startNanos + delay.toNanos());
    isRunning.set(false);
  }

  /// Returns the time until the next backup is due.
  private Duration timeUntilDue() {
    return latest
        .map(backup -> Duration.between(backup.writtenAt(), clock.instant()))
        .map(interval::minus)
        .orElse(Duration.ZERO);
  }

  private void write() throws IOException {
    Instant now = clock.instant();
    Path tempFile = files.prepareTempFile();
    try {
      writeWithRetry(tempFile, now);
      BackupDirectory.Backup backup =
          files.commit(tempFile, now, verifier.verify(tempFile).revision());
      latest = Optional.of(backup);
      log.atInfo()
          .addKeyValue("path", backup.file())
          .addKeyValue("bytes", backup.bytes())
          .log("saved backup");
    } finally {
      Files.deleteIfExists(tempFile);
    }
  }

  /// Retries only once, because some file systems are slow to report freed space.
  private void writeWithRetry(Path tempFile, Instant now) throws IOException {
    try {
      source.writeTo(tempFile);
    } catch (BackupDiskFullException diskFull) {
      List<BackupDirectory.Backup> deleted = files.freeSpace(diskFull.shortfallBytes(), now);
      if (deleted.isEmpty()) {
        throw diskFull;
      }
      log.atWarn()
          .addKeyValue("paths", deleted.stream().map(BackupDirectory.Backup::file).toList())
          .log("deleted old backups to make room for a new one");
      source.writeTo(tempFile);
    }
  }

  public Duration interval() {
    return interval;
  }

  /// Returns the latest complete backup, including one written by an earlier process.
  public Optional<BackupDirectory.Backup> latest() {
    return latest;
  }

  /// Returns whether the latest attempt failed.
  public boolean isFailing() {
    return isFailing;
  }

  /// Returns the number of failed backups.
  public long failures() {
    return failures.get();
  }
}
