package io.kvorum.cli.snapshot;

import io.kvorum.backup.archive.Timeline;
import io.kvorum.cli.archive.ArchiveOptions;
import io.kvorum.cli.archive.OpenArchive;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.proto.admin.RevisionSelector;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The options that select what to restore.
final class RestorePoint {
  private static final Pattern WITH_ADDENDA = Pattern.compile("(\\d{1,18})\\+(\\d{1,9})");

  @Option(
      names = "--to-revision",
      paramLabel = "<revision>",
      description = "Restore the keys as of this revision (default: the latest).")
  private @Nullable String revision; // not a number, so that a time gets a helpful error

  @Option(
      names = "--to-time",
      paramLabel = "<time>",
      description = "Restore an archive as of a time (14:05 or RFC 3339) or an age (10m).")
  private @Nullable RevisionArgument time;

  @Mixin private ArchiveOptions archive = new ArchiveOptions();

  OptionalLong revision() {
    try {
      return revision == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(revision));
    } catch (NumberFormatException _) {
      throw CommandException.badArguments(
          "--to-revision must be a revision number, not \"%s\": a backup does not record times, and an archive takes --to-time"
              .formatted(revision));
    }
  }

  /// Rejects the options that a backup file cannot honor.
  void checkForFile() {
    if (time != null || !archive.toArguments().isEmpty()) {
      throw CommandException.badArguments(
          "--to-time, --identity, and --incarnation apply only to an archive");
    }
  }

  /// Lists an archive, and resolves the point.
  ArchiveRestorer open(String location, CommandContext context) throws IOException {
    if (time != null && (revision != null || time instanceof RevisionArgument.Revision)) {
      throw CommandException.badArguments(
          "give either a revision as --to-revision, or a time as --to-time");
    }
    OpenArchive opened = archive.open(location);
    Timeline.Point point =
        revision != null
            ? parsePoint(revision)
            : opened.resolve(
                time == null ? RevisionSelector.getDefaultInstance() : time.selector());
    return new ArchiveRestorer(opened, point, context);
  }

  /// Returns whether every member would restore the same point.
  boolean isExact() {
    return revision != null;
  }

  private Timeline.Point parsePoint(String text) {
    Matcher point = WITH_ADDENDA.matcher(text);
    return point.matches()
        ? new Timeline.Point(Long.parseLong(point.group(1)), Integer.parseInt(point.group(2)))
        : new Timeline.Point(revision().orElseThrow(), 0);
  }
}
