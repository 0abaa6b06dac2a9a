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

/// Writes a backup from time to time, and checks it. The first one comes soon after the start, if
/// the newest file is old enough.
///
/// On a full disk, the oldest backups make room for the new one. If it still cannot be written, the
/// member keeps serving, and the next attempt comes a little later.
///
/// The thread `clock` calls [#tick]. The work is done in the background, one backup at a time.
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
  private volatile OptionalLong dueNanos = OptionalLong.empty(); // at once
  private volatile Optional<BackupFiles.Backup> newest = Optional.empty();

  /// @param clock the time of day, for the names of the files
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

  /// Reads a whole backup, and fails if it could not be restored.
  @FunctionalInterface
  public interface Check {
    BackupFacts of(Path file) throws IOException;
  }

  /// Begins with a backup if one is due.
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
        return; // the member ends
      }
      failures.incrementAndGet();
      pause = interval.compareTo(LONGEST_PAUSE) < 0 ? interval : LONGEST_PAUSE;
      log.atError().setCause(e).addKeyValue("next-attempt-in", pause).log("cannot write a backup");
    }
    dueNanos = OptionalLong.of(beginNanos + pause.toNanos());
    isUnderWay.set(false);
  }

  /// How long the newest backup is still new enough.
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

  /// The newest complete backup, also if an earlier process has written it.
  public Optional<BackupFiles.Backup> newest() {
    return newest;
  }

  /// How many backups could not be written.
  public long failures() {
    return failures.get();
  }
}
