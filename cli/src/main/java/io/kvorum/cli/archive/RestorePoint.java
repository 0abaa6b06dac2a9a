package io.kvorum.cli.archive;

import io.kvorum.archive.Timeline;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.RevisionArgument;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/// The options that select what to restore.
public final class RestorePoint {
  private static final Pattern WITH_METADATA_SEGMENTS = Pattern.compile("(\\d{1,18})\\+(\\d{1,9})");

  @Option(
      names = "--to-revision",
      paramLabel = "<revision>",
      description = "Restore the keys as of this revision (default: the latest).")
  private @Nullable String revision; // not a number, so that a time gets a helpful error

  @Option(
      names = "--to-time",
      paramLabel = "<time>",
      description = "Restore an archive as of a time (RFC 3339) or an age (10m).")
  private @Nullable String time;

  @Mixin private ArchiveOptions archive = new ArchiveOptions();

  public OptionalLong revision() {
    try {
      return revision == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(revision));
    } catch (NumberFormatException _) {
      throw CommandException.badArguments(
          "--to-revision must be a revision number, not \"%s\": a backup does not record times, and an archive takes --to-time"
              .formatted(revision));
    }
  }

  /// Rejects the options that a backup file cannot honor.
  public void checkForFile() {
    if (time != null || !archive.toArguments().isEmpty()) {
      throw CommandException.badArguments(
          "--to-time, --identity, and --incarnation apply only to an archive");
    }
  }

  /// Lists an archive, and resolves the point.
  public ArchiveRestorer open(String location, CommandContext context) throws IOException {
    Optional<Instant> wanted =
        Optional.ofNullable(time)
            .map(text -> parseTime(text, Clock.system(ZoneId.systemDefault())));
    if (wanted.isPresent() && revision != null) {
      throw eitherRevisionOrTime();
    }
    OpenArchive opened = archive.open(location);
    Timeline.Point point =
        revision != null
            ? parsePoint(revision)
            : wanted.isPresent()
                ? opened.pointAt(wanted.get().truncatedTo(ChronoUnit.MILLIS))
                : opened.lastPoint();
    ArchiveRestorer restorer = new ArchiveRestorer(opened, point, context);
    restorer.announce(wanted);
    return restorer;
  }

  /// `snapshot list` prints UTC, so a time without an offset is ambiguous in any other zone.
  static Instant parseTime(String text, Clock clock) {
    Instant local = toInstant(text, clock);
    Instant utc = toInstant(text, Clock.fixed(clock.instant(), ZoneOffset.UTC));
    if (Duration.between(local, utc).abs().toMinutes() > 0) {
      throw CommandException.badArguments(
          "--to-time needs a time zone: give %s for UTC, or %s for local time"
              .formatted(
                  utc,
                  local.atZone(clock.getZone()).format(DateTimeFormatter.ISO_OFFSET_DATE_TIME)));
    }
    if (local.isAfter(clock.instant())) {
      throw CommandException.badArguments(
          "%s is in the future; omit --to-time to restore the latest write".formatted(local));
    }
    return local;
  }

  private static Instant toInstant(String text, Clock clock) {
    try {
      return switch (RevisionArgument.parse(text, () -> clock)) {
        case RevisionArgument.Time(var instant) -> instant;
        case RevisionArgument.Age(var age) -> clock.instant().minus(age);
        case RevisionArgument.Revision _ -> throw eitherRevisionOrTime();
      };
    } catch (TypeConversionException e) {
      throw CommandException.badArguments(String.valueOf(e.getMessage()));
    }
  }

  private static CommandException eitherRevisionOrTime() {
    return CommandException.badArguments(
        "give either a revision as --to-revision, or a time as --to-time");
  }

  /// Returns whether every member would restore the same point.
  public boolean isExact() {
    return revision != null;
  }

  private Timeline.Point parsePoint(String text) {
    Matcher point = WITH_METADATA_SEGMENTS.matcher(text);
    return point.matches()
        ? new Timeline.Point(Long.parseLong(point.group(1)), Integer.parseInt(point.group(2)))
        : new Timeline.Point(revision().orElseThrow(), 0);
  }
}
