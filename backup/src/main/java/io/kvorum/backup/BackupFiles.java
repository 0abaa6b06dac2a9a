package io.kvorum.backup;

import io.kvorum.raft.log.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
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
import java.util.stream.Stream;

/// The backups that one member keeps in a directory.
///
/// They are called `n1-20261222T011935Z-4711.db`, after the member, the time in UTC, and the newest
/// revision. Several members may use the same directory. Files with other names are never touched.
public final class BackupFiles {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmssX", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final Path directory;
  private final String member;
  private final int kept;
  private final Pattern names;

  /// @param kept how many backups there may be before the oldest is deleted
  public BackupFiles(Path directory, String member, int kept) {
    this.directory = directory;
    this.member = member.replaceAll("[^A-Za-z0-9._-]", "_");
    this.kept = kept;
    this.names = Pattern.compile(Pattern.quote(this.member) + "-([0-9]{8}T[0-9]{6}Z)-[0-9]+\\.db");
  }

  /// A complete backup.
  public record Backup(Path file, Instant writtenAt, long bytes) {}

  /// Returns the path for a backup that is not complete yet. There is no such file, but the
  /// directory exists.
  Path draft() throws IOException {
    PrivateFiles.createDirectories(directory);
    Path draft = directory.resolve(member + ".db.part");
    Files.deleteIfExists(draft);
    return draft;
  }

  /// Gives a complete backup its name, and deletes the oldest other ones if there are too many now.
  Backup keep(Path draft, Instant writtenAt, long revision) throws IOException {
    String name = "%s-%s-%d.db".formatted(member, TIME.format(writtenAt), revision);
    Path file = Files.move(draft, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    sync();
    List<Backup> others = all(writtenAt).stream().filter(old -> !old.file().equals(file)).toList();
    for (Backup old : allButLast(kept - 1, others)) {
      Files.deleteIfExists(old.file());
    }
    return new Backup(file, writtenAt, Files.size(file));
  }

  /// Frees `bytes` by deleting the oldest backups, but never the newest one. If that cannot free
  /// enough, only those beyond the retention count are deleted.
  ///
  /// @return the deleted backups
  List<Backup> makeRoom(long bytes, Instant now) throws IOException {
    List<Backup> all = all(now);
    List<Backup> expendable = new ArrayList<>();
    for (Backup old : allButLast(1, all)) {
      if (!isHardLinked(old.file())) {
        expendable.add(old);
      }
    }
    int count = 0;
    long freed = 0;
    while (count < expendable.size() && freed < bytes) {
      freed += expendable.get(count++).bytes();
    }
    List<Backup> deleted = freed >= bytes ? expendable.subList(0, count) : allButLast(kept, all);
    for (Backup old : deleted) {
      Files.deleteIfExists(old.file());
    }
    return deleted;
  }

  /// Deleting such a file frees nothing.
  private static boolean isHardLinked(Path file) throws IOException {
    return file.getFileSystem().supportedFileAttributeViews().contains("unix")
        && (int) Files.getAttribute(file, "unix:nlink") > 1;
  }

  private static List<Backup> allButLast(int count, List<Backup> backups) {
    return backups.subList(0, Math.max(0, backups.size() - count));
  }

  private void sync() throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /// The newest backup that is not dated after `now`.
  Optional<Backup> newest(Instant now) throws IOException {
    return Files.isDirectory(directory)
        ? all(now).stream()
            .filter(it -> !it.writtenAt().isAfter(now))
            .reduce((first, later) -> later)
        : Optional.empty();
  }

  /// All backups of this member, the oldest first. Those dated after `now` count as the oldest: the
  /// clock was set back since, and they would otherwise outlive every later backup.
  private List<Backup> all(Instant now) throws IOException {
    List<Path> files;
    try (Stream<Path> entries = Files.list(directory)) {
      files = entries.toList();
    } catch (UncheckedIOException e) { // the disk fails while the directory is read
      throw e.getCause();
    }
    List<Backup> backups = new ArrayList<>();
    for (Path file : files) {
      Optional<Instant> time = timeIn(file.getFileName().toString());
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

  private Optional<Instant> timeIn(String name) {
    Matcher matcher = names.matcher(name);
    try {
      return matcher.matches()
          ? Optional.of(TIME.parse(matcher.group(1), Instant::from))
          : Optional.empty();
    } catch (DateTimeParseException e) {
      return Optional.empty(); // digits that are no time, so the file is not ours
    }
  }
}
