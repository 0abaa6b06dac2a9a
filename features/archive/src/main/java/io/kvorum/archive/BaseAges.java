package io.kvorum.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.common.Digests;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures a lower bound on the age of each base, so that pruning can respect `--archive-min-age`.
/// Not thread-safe.
///
/// The time in a base's name cannot be used for that, because the writer's clock or this member's
/// can be wrong, and anyone who can write to the archive can choose it. A base's age is instead the
/// time for which this member has been running since it first listed the base. A file carries the
/// ages across restarts: a member that lists a base, runs for four hours, is down for a day, and
/// runs for two more hours considers it six hours old. That time has really passed, so the ages
/// also hold in a clone of the volume, and after a rollback.
///
/// A base that this member has written has a second entry, with the prefix `own-`, which tells it
/// apart from bases that could be forged.
///
/// The file has a checksum line, followed by a line `ID MILLISECONDS` for each entry. If it is lost
/// or damaged, the ages start from zero, which only delays pruning.
final class BaseAges {
  private static final Logger log = LoggerFactory.getLogger(BaseAges.class);

  /// The ages are saved at least this often, and at least ten times per minimum age. A crash loses
  /// the time since the last save, so with rare saves, a member that keeps crashing would never
  /// prune. Each save costs an fsync.
  private static final Duration MAX_SAVE_INTERVAL = Duration.ofMinutes(1);

  private static final int MIN_SAVES_PER_MIN_AGE = 10;

  private static final String OWN_PREFIX = "own-";

  private final Archiver.Config config;
  private final Path file;
  private final Map<String, Long> firstListedNanos = new TreeMap<>();
  private long savedNanos;

  /// Continues from the ages in `file`.
  BaseAges(Archiver.Config config, Path file, long nowNanos) {
    this.config = config;
    this.file = file;
    this.savedNanos = nowNanos;
    try {
      load(nowNanos);
    } catch (NoSuchFileException ignored) {
      // This member has never listed a base.
    } catch (IOException e) {
      warn("failed to read the ages of the base backups, so pruning is delayed", e);
    }
  }

  private void load(long nowNanos) throws IOException {
    String[] checksumAndLines = Files.readString(file).split("\n", 2);
    if (checksumAndLines.length < 2 || !checksumAndLines[0].equals(digest(checksumAndLines[1]))) {
      throw new IOException("the checksum does not match");
    }
    for (String line : checksumAndLines[1].lines().toList()) {
      String[] idAndAge = line.split(" ", 2);
      Duration age = Duration.ofMillis(Long.parseLong(idAndAge[1]));
      firstListedNanos.put(idAndAge[0], nowNanos - age.toNanos());
    }
  }

  /// Starts to measure the bases that are new, and forgets those that are gone.
  void onListing(List<Base> bases, long nowNanos) {
    var ids = bases.stream().map(this::idOf).collect(Collectors.toSet());
    firstListedNanos.keySet().removeIf(id -> !ids.contains(id.replace(OWN_PREFIX, "")));
    ids.forEach(id -> firstListedNanos.putIfAbsent(id, nowNanos));
  }

  /// Records that this member has written `base`.
  void onWritten(Base base, long nowNanos) {
    firstListedNanos.put(OWN_PREFIX + idOf(base), nowNanos);
  }

  boolean isOwn(Base base) {
    return firstListedNanos.containsKey(OWN_PREFIX + idOf(base));
  }

  Duration ageOf(Base base, long nowNanos) {
    return Duration.ofNanos(nowNanos - firstListedNanos.getOrDefault(idOf(base), nowNanos));
  }

  /// Returns the key under which a base's age is recorded. It includes the retention settings, so
  /// that all ages start over when those change. An operator who gives every member the same wrong
  /// setting then has the minimum age to notice it before anything is deleted.
  private String idOf(Base base) {
    return digest(
        config.store()
            + " "
            + config.retention().bases()
            + " "
            + config.retention().minAge()
            + " "
            + base.name());
  }

  void saveIfDue(long nowNanos) {
    Duration interval =
        Collections.min(
            List.of(
                MAX_SAVE_INTERVAL, config.retention().minAge().dividedBy(MIN_SAVES_PER_MIN_AGE)));
    if (nowNanos - savedNanos >= interval.toNanos()) {
      save(nowNanos);
    }
  }

  void save(long nowNanos) {
    savedNanos = nowNanos;
    if (firstListedNanos.isEmpty() || config.retention().minAge().isZero()) {
      return;
    }
    String lines =
        firstListedNanos.entrySet().stream()
            .map(it ->
                it.getKey() + " " + Duration.ofNanos(nowNanos - it.getValue()).toMillis() + "\n")
            .collect(Collectors.joining());
    Path next = file.resolveSibling(file.getFileName() + ".tmp");
    try {
      PrivateFiles.writeDurably(next, digest(lines) + "\n" + lines);
      FileOperations.rename(next, file);
    } catch (IOException e) {
      warn("failed to save the ages of the base backups, so a restart delays pruning", e);
    }
  }

  private void warn(String message, IOException cause) {
    log.atWarn()
        .addKeyValue("path", file)
        .addKeyValue("error", ErrorMessages.of(cause))
        .log(message);
  }

  private static String digest(String text) {
    return HexFormat.of().formatHex(Digests.sha256().digest(text.getBytes(UTF_8)), 0, 16);
  }
}
