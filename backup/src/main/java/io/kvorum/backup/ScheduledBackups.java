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

/// Periodically writes and verifies a backup. The first one runs shortly after startup if the
/// latest existing backup is old enough.
///
/// If the disk is full, the oldest backups are deleted to make room. If the backup still fails, the
/// member keeps serving and retries after a delay.
///
/// [#tick] runs on the `clock` thread. Backups run in the background, one at a time.
public final class ScheduledBackups {
  private static final Logger log = LoggerFactory.getLogger(ScheduledBackups.class);
  private static final Duration LONGEST_PAUSE = Duration.ofMinutes(5);

  private final Duration interval;
  private final BackupFiles files;
  private final BackupSource source;
  private final Check check;
  private final Executor background;
  private final InstantSource clock;
  private final AtomicBoolean isUnderWay = new AtomicBoolean();
  private final AtomicLong failures = new AtomicLong();
  private volatile OptionalLong dueNanos = OptionalLong.empty(); // empty means due now
  private volatile Optional<BackupFiles.Backup> newest = Optional.empty();

  /// @param clock the wall clock, used for file names
  public ScheduledBackups(
      Duration interval,
      BackupFiles files,
      BackupSource source,
      Check check,
      Executor background,
      InstantSource clock) {
    this.interval = interval;
    this.files = files;
    this.source = source;
    this.check = check;
    this.background = background;
    this.clock = clock;
  }

  /// Reads a whole backup and throws if it is not restorable.
  @FunctionalInterface
  public interface Check {
    BackupFacts of(Path file) throws IOException;
  }

  /// Starts a backup if one is due.
  public void tick(long nowNanos) {
    OptionalLong due = dueNanos;
    boolean isDue = due.isEmpty() || nowNanos - due.getAsLong() >= 0;
    if (isDue && isUnderWay.compareAndSet(false, true)) {
      background.execute(() -> run(nowNanos));
    }
  }

  private void run(long beginNanos) {
    Duration pause = interval;
    try {
      newest = files.newest(clock.instant());
      Duration rest = untilDue();
      if (rest.isPositive()) {
        pause = rest;
      } else {
        write();
      }
    } catch (IOException e) {
      if (Thread.currentThread().isInterrupted()) {
        return; // shutting down
      }
      failures.incrementAndGet();
      pause = interval.compareTo(LONGEST_PAUSE) < 0 ? interval : LONGEST_PAUSE;
      log.atError().setCause(e).addKeyValue("next-attempt-in", pause).log("cannot write a backup");
    }
    dueNanos = OptionalLong.of(beginNanos + pause.toNanos());
    isUnderWay.set(false);
  }

  /// Returns the time until the next backup is due.
  private Duration untilDue() {
    return newest
        .map(backup -> Duration.between(backup.writtenAt(), clock.instant()))
        .map(interval::minus)
        .orElse(Duration.ZERO);
  }

  private void write() throws IOException {
    Instant now = clock.instant();
    Path draft = files.draft();
    try {
      writeMakingRoom(draft, now);
      BackupFiles.Backup backup = files.keep(draft, now, check.of(draft).revision());
      newest = Optional.of(backup);
      log.atInfo()
          .addKeyValue("path", backup.file())
          .addKeyValue("bytes", backup.bytes())
          .log("wrote a backup");
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  /// Retries only once, because some file systems report freed space with a delay.
  private void writeMakingRoom(Path draft, Instant now) throws IOException {
    try {
      source.writeTo(draft);
    } catch (BackupDiskFull full) {
      List<BackupFiles.Backup> deleted = files.makeRoom(full.missingBytes(), now);
      if (deleted.isEmpty()) {
        throw full;
      }
      log.atWarn()
          .addKeyValue("paths", deleted.stream().map(BackupFiles.Backup::file).toList())
          .log("deleted old backups to make room for a new one");
      source.writeTo(draft);
    }
  }

  public Duration interval() {
    return interval;
  }

  /// Returns the latest complete backup, including one written by an earlier process.
  public Optional<BackupFiles.Backup> newest() {
    return newest;
  }

  /// Returns the number of failed backups.
  public long failures() {
    return failures.get();
  }
}
