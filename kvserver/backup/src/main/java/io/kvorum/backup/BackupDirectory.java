package io.kvorum.backup;

import io.kvorum.common.FileOperations;
import io.kvorum.common.Invariant;
import io.kvorum.common.PrivateFiles;
import io.kvorum.raft.recovery.Incarnation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Manages the backups of one member and incarnation in a directory.
///
/// Files are named after the member, the UTC time, the latest revision and the incarnation, as in
/// `n1-20261222T011935Z-4711-5f1c9e0a7b3d2c48.db`. Several members can share a directory. Other
/// files are never touched, because a newer backup of another incarnation does not supersede them.
public final class BackupDirectory {
  private static final Logger log = LoggerFactory.getLogger(BackupDirectory.class);
  private static final DateTimeFormatter TIMESTAMP_FORMAT =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmssX", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final String TIME_AND_REVISION = "-([0-9]{8}T[0-9]{6}Z)-([0-9]{1,18})";

  private final Path directory;
  private final String member;
  private final Incarnation incarnation;
  private final int retentionCount;
  private final Pattern namePattern;

  /// @param retentionCount the number of backups to retain
  public BackupDirectory(
      Path directory, String member, Incarnation incarnation, int retentionCount) {
    Invariant.check(incarnation.isCommitted(), "the incarnation has no ID");
    this.incarnation = incarnation;
    this.directory = directory;
    this.member = member.replaceAll("[^A-Za-z0-9._-]", "_");
    this.retentionCount = retentionCount;
    this.namePattern =
        Pattern.compile(
            Pattern.quote(this.member) + TIME_AND_REVISION + "-" + incarnation + "\\.db");
  }

  /// A complete backup.
  public record Backup(Path file, Instant writtenAt, long bytes) {}

  /// Returns whether `directory` has a scheduled backup of any member.
  public static boolean hasBackups(Path directory) throws IOException {
    return FileOperations.isDirectory(directory)
        && FileOperations.list(directory).stream()
            .anyMatch(
                file ->
                    file.getFileName().toString().matches(".+" + TIME_AND_REVISION + ".*\\.db"));
  }

  /// Returns the temporary path for an in-progress backup. On return, the directory exists and the
  /// file does not.
  Path prepareTempFile() throws IOException {
    PrivateFiles.createDirectories(directory);
    Path tempFile = directory.resolve(member + ".db.part");
    Files.deleteIfExists(tempFile);
    return tempFile;
  }

  /// Renames a completed backup to its final name and deletes the oldest backups beyond the
  /// retention count.
  Backup commit(Path tempFile, Instant writtenAt, long revision) throws IOException {
    String name =
        "%s-%s-%d-%s.db"
            .formatted(member, TIMESTAMP_FORMAT.format(writtenAt), revision, incarnation);
    Path file = Files.move(tempFile, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    keepBackupsAfter(revision);
    FileOperations.syncDirectory(directory);
    List<Backup> existing =
        listBackups(writtenAt).stream().filter(old -> !old.file().equals(file)).toList();
    for (Backup old : allButLast(retentionCount - 1, existing)) {
      Files.deleteIfExists(old.file());
    }
    return new Backup(file, writtenAt, Files.size(file));
  }

  /// Takes the backups of a later revision out of the rotation. The store has been rolled back, so
  /// they may be the last copy of some writes.
  private void keepBackupsAfter(long revision) throws IOException {
    for (Path file : FileOperations.list(directory)) {
      String name = file.getFileName().toString();
      Matcher matcher = namePattern.matcher(name);
      if (matcher.matches() && Long.parseLong(matcher.group(2)) > revision) {
        Path kept = Files.move(file, directory.resolve(name.replaceFirst("\\.db$", "-kept.db")));
        log.atWarn()
            .addKeyValue("path", kept)
            .addKeyValue("revision", revision)
            .log("keeping a backup that is ahead of the store");
      }
    }
  }

  /// Tries to free `bytes` by deleting the oldest backups, but never the latest one. If that would
  /// not free enough space, only the backups beyond the retention count are deleted.
  ///
  /// @return the deleted backups
  List<Backup> freeSpace(long bytes, Instant now) throws IOException {
    List<Backup> all = listBackups(now);
    List<Backup> deletable = new ArrayList<>();
    for (Backup old : allButLast(1, all)) {
      if (!isHardLinked(old.file())) {
        deletable.add(old);
      }
    }
    int count = 0;
    long freed = 0;
    while (count < deletable.size() && freed < bytes) {
      freed += deletable.get(count++).bytes();
    }
    List<Backup> deleted =
        freed >= bytes ? deletable.subList(0, count) : allButLast(retentionCount, all);
    for (Backup old : deleted) {
      Files.deleteIfExists(old.file());
    }
    return deleted;
  }

  /// Deleting a hard-linked file frees no space.
  private static boolean isHardLinked(Path file) throws IOException {
    return file.getFileSystem().supportedFileAttributeViews().contains("unix")
        && (int) Files.getAttribute(file, "unix:nlink") > 1;
  }

  private static List<Backup> allButLast(int count, List<Backup> backups) {
    return backups.subList(0, Math.max(0, backups.size() - count));
  }

  /// Returns the latest backup that is not dated after `now`.
  Optional<Backup> latest(Instant now) throws IOException {
    return Files.isDirectory(directory)
        ? listBackups(now).stream()
            .filter(it -> !it.writtenAt().isAfter(now))
            .reduce((first, later) -> later)
        : Optional.empty();
  }

  /// Lists this member's backups, oldest first. Those dated after `now` sort first: the clock has
  /// been set back, and they would otherwise outlive every later backup.
  private List<Backup> listBackups(Instant now) throws IOException {
    List<Backup> backups = new ArrayList<>();
    for (Path file : FileOperations.list(directory)) {
      Optional<Instant> time = parseTimestamp(file.getFileName().toString());
      if (time.isPresent()) {
        backups.add(new Backup(file, time.get(), Files.size(file)));
      }
    }
    backups.sort(
        Comparator.comparing((Backup backup) -> !backup.writtenAt().isAfter(now))
            .thenComparing(Backup::writtenAt)
            .thenComparing(Backup::file));
    return backups;
  }

  private Optional<Instant> parseTimestamp(String name) {
    Matcher matcher = namePattern.matcher(name);
    try {
      return matcher.matches()
          ? Optional.of(TIMESTAMP_FORMAT.parse(matcher.group(1), Instant::from))
          : Optional.empty();
    } catch (DateTimeParseException e) {
      return Optional.empty(); // not a valid timestamp, so not one of our files
    }
  }
}
