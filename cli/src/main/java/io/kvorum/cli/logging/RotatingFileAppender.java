package io.kvorum.cli.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.FileAppender;
import io.kvorum.cli.logging.LogConfig.LogRotation;
import io.kvorum.common.Threads;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Rotates a log file with etcd's names and retention (spec/operations.md §1.3). Logback's policies
/// cannot limit both the number and the age of backups, and would not recognize those that etcd
/// left.
final class RotatingFileAppender extends FileAppender<ILoggingEvent> {
  private static final Logger log = LoggerFactory.getLogger(RotatingFileAppender.class);
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss.SSS", Locale.ROOT);

  private final Path file;
  private final LogRotation rotation;
  private final String stem;
  private final String extension;
  private final Executor cleaner =
      Executors.newSingleThreadExecutor(Threads.factory("log-retention"));

  RotatingFileAppender(Path file, LogRotation rotation) {
    this.file = file.toAbsolutePath();
    this.rotation = rotation;
    this.stem = file.getFileName().toString().replaceFirst("\\.[^.]*$", "");
    this.extension = file.getFileName().toString().substring(stem.length());
  }

  @Override
  public void start() {
    super.start();
    cleaner.execute(this::applyRetention);
  }

  @Override
  protected synchronized void writeOut(ILoggingEvent event) throws IOException {
    byte[] line = getEncoder().encode(event);
    try {
      if (file.toFile().length() + line.length > (long) rotation.maxMegabytes() << 20) {
        Files.move(file, backup(now()));
        cleaner.execute(this::applyRetention);
      }
      if (Files.notExists(file)) {
        LogSetup.createIfMissing(file);
        openFile(file.toString());
      }
    } catch (IOException e) {
      addError(
          "cannot rotate the log", e); // the open file takes this line, and the next one retries
    }
    getOutputStream().write(line);
    getOutputStream().flush();
  }

  private LocalDateTime now() {
    return LocalDateTime.now(rotation.localTime() ? ZoneId.systemDefault() : ZoneOffset.UTC);
  }

  /// Backups sort by time.
  private Path backup(LocalDateTime time) {
    return file.resolveSibling(stem + "-" + TIME.format(time) + extension);
  }

  private void applyRetention() {
    Path oldest = backup(now().minusDays(rotation.maxAgeDays()));
    int count = 0;
    try {
      for (Path backup : backupsNewestFirst()) {
        Path compressed = Path.of(backup + ".gz");
        count++;
        if ((rotation.maxBackups() > 0 && count > rotation.maxBackups())
            || (rotation.maxAgeDays() > 0 && backup.compareTo(oldest) < 0)) {
          Files.deleteIfExists(backup);
          Files.deleteIfExists(compressed);
        } else if (rotation.compress() && Files.exists(backup)) {
          LogSetup.createIfMissing(compressed);
          try (OutputStream out = Files.newOutputStream(compressed);
              OutputStream gzip = new GZIPOutputStream(out)) {
            Files.copy(backup, gzip);
          }
          Files.delete(backup);
        }
      }
    } catch (IOException | UncheckedIOException e) {
      log.atWarn().addKeyValue("error", e).log("failed to delete or compress a rotated log");
    }
  }

  /// Returns each backup under its uncompressed name.
  private List<Path> backupsNewestFirst() throws IOException {
    Pattern backupName =
        Pattern.compile(
            "(%s-\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\d\\.\\d{3}%s)(\\.gz)?"
                .formatted(Pattern.quote(stem), Pattern.quote(extension)));
    try (Stream<Path> files = Files.list(file.resolveSibling("."))) {
      return files
          .map(path -> backupName.matcher(path.getFileName().toString()))
          .filter(Matcher::matches)
          .map(match -> file.resolveSibling(match.group(1)))
          .distinct()
          .sorted(Comparator.reverseOrder())
          .toList();
    }
  }
}
