package io.kvorum.cli.archive;

import io.kvorum.archive.ArchiveReader;
import io.kvorum.archive.Decryption;
import io.kvorum.archive.ObjectStore;
import io.kvorum.archive.Timeline;
import io.kvorum.archive.provider.AgeKeys;
import io.kvorum.archive.provider.FullArchiveProvider;
import io.kvorum.archive.provider.Zstandard;
import io.kvorum.cli.command.CommandException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/// The options for reading an archive.
public final class ArchiveOptions {
  @Option(
      names = "--identity",
      paramLabel = "<file>",
      description = "File with the private age key of an encrypted archive. Can be repeated.")
  private List<Path> identities = new ArrayList<>();

  @Option(
      names = "--incarnation",
      paramLabel = "<id>",
      description = "Incarnation to read, if the archive has several.")
  private String incarnation = "";

  /// Returns the options as a user would type them.
  public List<String> toArguments() {
    List<String> words = new ArrayList<>();
    for (Path identity : identities) {
      words.addAll(List.of("--identity", identity.toString()));
    }
    if (!incarnation.isEmpty()) {
      words.addAll(List.of("--incarnation", incarnation));
    }
    return words;
  }

  /// Returns the timelines of an archive, of which there is at least one.
  public static List<Timeline> list(ObjectStore store) throws IOException {
    List<Timeline> timelines = Timeline.listAll(store);
    if (timelines.isEmpty()) {
      throw new CommandException(
          store
              + " has no backups in the format of this version; give the location that the members have as --archive");
    }
    return timelines;
  }

  public static ObjectStore openStore(String location) {
    try {
      return new FullArchiveProvider().open(location);
    } catch (IllegalArgumentException e) {
      throw CommandException.badArguments("invalid archive: " + e.getMessage());
    }
  }

  /// Lists an archive, and selects a timeline. Of several members' copies, that is the one that can
  /// restore the highest revision.
  public OpenArchive open(String location) throws IOException {
    Optional<Decryption> keys =
        identities.isEmpty() ? Optional.empty() : Optional.of(AgeKeys.decryptWith(identities));
    ObjectStore store = openStore(location);
    List<Timeline> all = list(store);
    boolean isFullName = all.stream().map(Timeline::fullName).anyMatch(incarnation::equals);
    List<Timeline> selected =
        all.stream()
            .filter(it ->
                incarnation.isEmpty() || incarnation.equals(isFullName ? it.fullName() : it.name()))
            .toList();
    if (selected.stream().map(Timeline::name).distinct().count() != 1) {
      throw CommandException.badArguments(
          "choose an incarnation with --incarnation: %s; `kvorum snapshot list` describes them"
              .formatted(String.join(", ", all.stream().map(Timeline::name).distinct().toList())));
    }
    Timeline longest =
        Collections.max(
            selected,
            Comparator.comparingLong(Timeline::lastRestorableRevision)
                .thenComparingLong(Timeline::lastIndex));
    if (selected.stream().anyMatch(it -> !it.equals(longest) && it.conflictsWith(longest))) {
      throw CommandException.badArguments(
          "these copies come from different clusters, so choose one with --incarnation: "
              + String.join(", ", selected.stream().map(Timeline::fullName).toList()));
    }
    return new OpenArchive(
        new ArchiveReader(store, new Zstandard(), keys),
        longest,
        selected,
        all.stream().mapToLong(Timeline::lastRevision).max().orElseThrow());
  }
}
