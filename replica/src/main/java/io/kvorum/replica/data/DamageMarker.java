package io.kvorum.replica.data;

import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.rocks.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// The durable mark on a damaged store, and the record of earlier repairs (decision 19). Both are
/// directories in `member`, so one rename ends a repair and counts it:
///
/// ```
/// damaged/               the store must not be opened
///   reason               the failure, for the operator
///   db/                  the damaged database, once a snapshot has arrived
/// repaired-<time>/       the same after the repair; only the latest keeps its `db`
/// ```
public final class DamageMarker {
  /// The number of repairs that are remembered.
  public static final int MAX_RECORDS = 10;

  private static final String DAMAGED = "damaged";
  private static final String DATABASE = "db";
  private static final DateTimeFormatter RECORD_NAME =
      DateTimeFormatter.ofPattern("'repaired-'uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private final Path memberDirectory;
  private final Path marker;

  public DamageMarker(Path dataDirectory) {
    this.memberDirectory = dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY);
    this.marker = memberDirectory.resolve(DAMAGED);
  }

  public boolean exists() throws IOException {
    return FileOperations.isDirectory(marker);
  }

  /// Durably marks the store as damaged, unless it already is.
  public void create(String reason) throws IOException {
    if (!exists()) {
      PrivateFiles.createDirectories(marker);
      FileOperations.syncDirectory(memberDirectory);
      PrivateFiles.writeString(marker.resolve("reason"), reason + "\n");
    }
  }

  /// Rejects a marked store as corrupt.
  void checkAbsent() throws IOException, DataDirectoryException {
    if (exists()) {
      throw new DataDirectoryException(
          StorageException.corruption("the store is marked as damaged by %s", marker));
    }
  }

  /// Returns when the remembered repairs ended, oldest first.
  public List<Instant> repairs() throws IOException {
    List<Instant> repairs = new ArrayList<>();
    try (Stream<Path> entries = Files.list(memberDirectory)) {
      for (Path entry : entries.sorted().toList()) {
        try {
          repairs.add(RECORD_NAME.parse(String.valueOf(entry.getFileName()), Instant::from));
        } catch (DateTimeParseException ignored) {
          // It is one of the member's other files.
        }
      }
    }
    return repairs;
  }

  /// Returns the damaged databases that repairs have kept.
  List<Path> databases() throws IOException {
    return Stream.concat(Stream.of(marker), repairs().stream().map(this::record))
        .map(directory -> directory.resolve(DATABASE))
        .filter(database -> !Files.notExists(database))
        .toList();
  }

  /// Deletes the databases of earlier repairs, and the oldest records. Until a confirmed snapshot
  /// is in place, one of them can be the best copy that is left.
  void prune() throws IOException {
    List<Instant> repairs = repairs().reversed();
    for (int age = 0; age < repairs.size(); age++) {
      Path record = record(repairs.get(age));
      FileOperations.deleteTree(age < MAX_RECORDS - 1 ? record.resolve(DATABASE) : record);
    }
  }

  /// Moves `database` into the marker. If an interrupted repair has already put the damaged one
  /// there, this one is a snapshot, and is deleted instead.
  void quarantine(Path database) throws IOException {
    Path target = marker.resolve(DATABASE);
    if (FileOperations.exists(target)) {
      FileOperations.deleteTree(database);
    } else if (FileOperations.exists(database)) {
      FileOperations.renameDurably(database, target);
    }
  }

  /// Durably turns the marker into the record of a repair, and returns that.
  Path markRepaired(Instant now) throws IOException {
    Path record = record(now);
    FileOperations.renameDurably(marker, record);
    return record;
  }

  private Path record(Instant time) {
    return memberDirectory.resolve(RECORD_NAME.format(time));
  }
}
