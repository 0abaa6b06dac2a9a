package io.kvorum.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.ManualClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests when backups are written and deleted, using a manual clock and executor.
class BackupSchedulerTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @TempDir private Path directory;
  private final ManualClock clock = new ManualClock();
  private final Queue<Runnable> background = new ArrayDeque<>();
  private Instant now = Instant.parse("2026-12-22T01:19:35Z");
  private long revision = 4711;
  private String injectedError = "";
  private long diskBytes = Long.MAX_VALUE;

  private BackupScheduler newScheduler(Path backupDirectory) {
    return new BackupScheduler(
        HOUR,
        new BackupDirectory(backupDirectory, "n1", new Incarnation(0, 0xa), 3),
        this::write,
        this::check,
        background::add,
        () -> now);
  }

  private void write(Path file) throws IOException {
    long neededBytes = ("revision " + revision).length();
    for (String name : names()) {
      neededBytes += Files.size(directory.resolve(name));
    }
    if (neededBytes > diskBytes) {
      throw new BackupDiskFullException("the disk is full", neededBytes - diskBytes);
    }
    Files.writeString(file, "revision " + revision);
    if (injectedError.equals("No space left on device")) {
      throw new IOException(injectedError);
    }
  }

  private BackupSummary check(Path file) throws IOException {
    if (injectedError.equals("damaged")) {
      throw new IOException(injectedError);
    }
    return new BackupSummary(revision, 1, Files.size(file), 0, "3.7.0", "");
  }

  /// Advances the clock and runs the work that is due.
  private void tick(BackupScheduler backups, Duration by) {
    now = now.plus(by);
    backups.tick(clock.advance(by));
    background.forEach(Runnable::run);
    background.clear();
  }

  private List<String> names() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  @Test
  void firstTick_withoutFiles_writesABackupAndThenOnePerHour() throws IOException {
    BackupScheduler backups = newScheduler(directory);

    tick(backups, Duration.ZERO);
    tick(backups, Duration.ofMinutes(59));
    revision = 4800;
    tick(backups, Duration.ofMinutes(1));

    assertThat(names())
        .containsExactly(
            "n1-20261222T011935Z-4711-000000000000000a.db",
            "n1-20261222T021935Z-4800-000000000000000a.db");
    assertThat(directory.resolve(names().getLast())).hasContent("revision 4800");
    assertThat(backups.latest().orElseThrow().writtenAt()).isEqualTo(now);
  }

  @Test
  void firstTick_withRecentFileFromEarlierProcess_waitsUntilItIsAnHourOld() throws IOException {
    tick(newScheduler(directory), Duration.ZERO);
    BackupScheduler next = newScheduler(directory);

    tick(next, Duration.ofMinutes(20));
    int initially = names().size();
    tick(next, Duration.ofMinutes(39));
    int beforeTheHour = names().size();
    tick(next, Duration.ofMinutes(1));

    assertThat(List.of(initially, beforeTheHour, names().size())).containsExactly(1, 1, 2);
  }

  @Test
  void backupOfAnotherIncarnation_rotationAndFullDisk_isNeitherCountedNorDeleted()
      throws IOException {
    Path other =
        Files.write(directory.resolve("n1-20261222T011900Z-9-000000000000000b.db"), new byte[100]);
    BackupScheduler backups = newScheduler(directory);

    tick(backups, Duration.ZERO);
    assertThat(names()).hasSize(2);
    for (int i = 0; i < 4; i++) {
      tick(backups, HOUR);
    }
    diskBytes = 100;
    tick(backups, HOUR);

    assertThat(backups.isFailing()).isTrue();
    assertThat(other).exists();
  }

  @Test
  void storeIsRolledBack_rotation_keepsTheBackupThatIsAheadOfIt() throws IOException {
    BackupScheduler backups = newScheduler(directory);
    tick(backups, Duration.ZERO);

    for (revision = 4700; revision < 4730; revision += 5) {
      tick(backups, HOUR);
    }

    assertThat(directory.resolve("n1-20261222T011935Z-4711-000000000000000a-kept.db"))
        .hasContent("revision 4711");
  }

  @Test
  void futureDatedFile_afterClockCorrection_isIgnored() throws IOException {
    Files.createFile(directory.resolve("n1-20361222T000000Z-1-000000000000000a.db"));

    tick(newScheduler(directory), Duration.ZERO);

    assertThat(names()).contains("n1-20261222T011935Z-4711-000000000000000a.db");
  }

  @Test
  void retentionExceeded_onlyOwnOldestBackupsAreDeleted() throws IOException {
    List<String> foreign =
        List.of(
            "n1-20261222T000000Z-1-000000000000000a.db.old",
            "n1-20269999T000000Z-1-000000000000000a.db",
            "n2-1.db",
            "notes.txt");
    for (String name : foreign) {
      Files.createFile(directory.resolve(name));
    }
    BackupScheduler backups = newScheduler(directory);

    for (int i = 0; i < 5; i++) {
      tick(backups, HOUR);
    }

    assertThat(names()).hasSize(3 + foreign.size()).containsAll(foreign);
    assertThat(names())
        .contains(
            "n1-20261222T061935Z-4711-000000000000000a.db",
            "n1-20261222T041935Z-4711-000000000000000a.db");
  }

  @Test
  void fullDiskOrCorruptFile_isCleanedUpCountedAndRetriedSoon() throws IOException {
    BackupScheduler backups = newScheduler(directory);

    injectedError = "No space left on device";
    tick(backups, Duration.ZERO);
    injectedError = "damaged";
    tick(backups, Duration.ofMinutes(5));
    List<String> afterFailures = names();
    boolean wasFailing = backups.isFailing();
    injectedError = "";
    tick(backups, Duration.ofMinutes(5));

    assertThat(afterFailures).isEmpty();
    assertThat(wasFailing).isTrue();
    assertThat(backups.isFailing()).isFalse();
    assertThat(backups.failures()).isEqualTo(2);
    assertThat(names()).containsExactly("n1-20261222T012935Z-4711-000000000000000a.db");
  }

  @Test
  void backupDirectoryIsRegularFile_backupFails() throws IOException {
    BackupScheduler backups = newScheduler(Files.createFile(directory.resolve("file")));

    tick(backups, Duration.ZERO);

    assertThat(backups.failures()).isOne();
  }

  @Test
  void slowBackup_nextIsDue_doesNotOverlap() {
    BackupScheduler backups = newScheduler(directory);

    backups.tick(clock.advance(HOUR));
    backups.tick(clock.advance(HOUR));

    assertThat(background).hasSize(1);
  }

  @Test
  void hardLinkedBackup_deletedByRetention_leavesTheCopyIntact(@TempDir Path archive)
      throws IOException {
    int bytes = 8 << 20;
    Path old =
        Files.write(
            directory.resolve("n1-20261221T000000Z-1-000000000000000a.db"), new byte[bytes]);
    Path copy = Files.createLink(archive.resolve("weekly.db"), old);
    BackupScheduler backups = newScheduler(directory);

    for (int i = 0; i < 20; i++) {
      tick(backups, HOUR);
    }

    assertThat(old).doesNotExist();
    assertThat(copy).hasSize(bytes);
  }

  @Test
  void retentionFilledByFutureDatedFiles_backupsWritten_replaceThoseFiles() throws IOException {
    for (int year = 2036; year < 2039; year++) {
      Files.createFile(directory.resolve("n1-" + year + "1222T000000Z-1-000000000000000a.db"));
    }
    BackupScheduler backups = newScheduler(directory);

    tick(backups, Duration.ZERO);
    tick(backups, HOUR);

    assertThat(names())
        .containsExactly(
            "n1-20261222T011935Z-4711-000000000000000a.db",
            "n1-20261222T021935Z-4711-000000000000000a.db",
            "n1-20381222T000000Z-1-000000000000000a.db");
    assertThat(backups.failures()).isZero();
  }

  @Test
  void diskWithRoomForTwoBackups_thirdIsDue_deletesOldest() throws IOException {
    diskBytes = 2L * "revision 4711".length();
    BackupScheduler backups = newScheduler(directory);

    for (int i = 0; i < 3; i++) {
      tick(backups, HOUR);
    }

    assertThat(names())
        .containsExactly(
            "n1-20261222T031935Z-4711-000000000000000a.db",
            "n1-20261222T041935Z-4711-000000000000000a.db");
    assertThat(backups.failures()).isZero();
  }

  @Test
  void hardLinkedOldestBackup_diskFull_isNotDeleted(@TempDir Path archive) throws IOException {
    diskBytes = 2L * "revision 4711".length();
    BackupScheduler backups = newScheduler(directory);
    tick(backups, HOUR);
    Path oldest = directory.resolve(names().getFirst());
    Files.createLink(archive.resolve("weekly.db"), oldest);
    tick(backups, HOUR);

    tick(backups, HOUR);

    assertThat(oldest).exists();
  }

  @Test
  void spaceRequiresDeletingAllBackups_backupIsDue_deletesNothing() throws IOException {
    BackupScheduler backups = newScheduler(directory);
    tick(backups, HOUR);
    tick(backups, HOUR);
    diskBytes = "revision 4711".length();

    tick(backups, HOUR);

    assertThat(names()).hasSize(2);
    assertThat(backups.failures()).isOne();
  }
}
