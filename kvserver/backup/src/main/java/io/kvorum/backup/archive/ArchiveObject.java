package io.kvorum.backup.archive;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A base or a segment, as its name describes it (spec/archive.md §1). Names sort by revision.
public sealed interface ArchiveObject {
  String COMPRESSED_SUFFIX = ".zst";
  String ENCRYPTED_SUFFIX = ".age";

  /// Returns the name within the timeline.
  String name();

  /// Returns the revision at the end of the object.
  long revision();

  /// Returns milliseconds since the Unix epoch, or 0 if that is unknown.
  long timeMillis();

  Content content();

  /// The stored bytes.
  ///
  /// @param checksum their SHA-256, in hexadecimal
  record Content(String checksum, boolean isCompressed, boolean isEncrypted, long bytes) {
    private String toSuffix(String extension) {
      return checksum
          + extension
          + (isCompressed ? COMPRESSED_SUFFIX : "")
          + (isEncrypted ? ENCRYPTED_SUFFIX : "");
    }

    private static Content of(Matcher name, long bytes) {
      return new Content(
          name.group("checksum"),
          name.group().contains(COMPRESSED_SUFFIX),
          name.group("encrypted") != null,
          bytes);
    }
  }

  /// A backup.
  ///
  /// @param timeMillis when it was taken
  record Base(long revision, long timeMillis, long term, Content content) implements ArchiveObject {
    static final String DIRECTORY = "bases/";
    private static final Pattern NAME =
        Pattern.compile(
            DIRECTORY
                + "([0-8]\\d{18})-(\\d{1,15})-t(\\d{1,18})-(?<checksum>[0-9a-f]{64})\\.db(?<encrypted>\\.age)?");

    @Override
    public String name() {
      return String.format(
          Locale.ROOT,
          "%s%019d-%d-t%d-%s",
          DIRECTORY,
          revision,
          timeMillis,
          term,
          content.toSuffix(".db"));
    }
  }

  /// The revisions `(after, revision]`, of which there can be none.
  ///
  /// @param sequence one more than that of its predecessor
  /// @param timeMillis the time of `revision`, or, if it [is an addendum][#isAddendum], when it was
  ///   written
  /// @param parent the [#id] of its predecessor, or [#NO_PARENT] if it starts a chain
  record Segment(
      long revision,
      long sequence,
      long after,
      long timeMillis,
      long term,
      String parent,
      Content content)
      implements ArchiveObject {
    static final String DIRECTORY = "changes/";
    static final String NO_PARENT = "0".repeat(16);
    private static final Pattern NAME =
        Pattern.compile(
            DIRECTORY
                + "([0-8]\\d{18})-(\\d{12})-([0-8]\\d{18}|\\d{1,18})-(\\d{1,15})-t(\\d{1,18})-([0-9a-f]{16})-(?<checksum>[0-9a-f]{64})\\.pb(?:\\.zst)?(?<encrypted>\\.age)?");

    @Override
    public String name() {
      return String.format(
          Locale.ROOT,
          "%s-%012d-%d-%d-t%d-%s-%s",
          namePrefix(revision),
          sequence,
          after,
          timeMillis,
          term,
          parent,
          content.toSuffix(".pb"));
    }

    /// Returns what the names of the segments that end at `revision` start with.
    static String namePrefix(long revision) {
      return String.format(Locale.ROOT, "%s%019d", DIRECTORY, revision);
    }

    /// Returns whether it only adds changes of leases or users to its parent's revision.
    boolean isAddendum() {
      return after == revision && !parent.equals(NO_PARENT);
    }

    String id() {
      return content.checksum().substring(0, NO_PARENT.length());
    }
  }

  /// Returns empty if the name is not that of an object.
  static Optional<ArchiveObject> parse(String name, long bytes) {
    Matcher base = Base.NAME.matcher(name);
    if (base.matches()) {
      return Optional.of(
          new Base(number(base, 1), number(base, 2), number(base, 3), Content.of(base, bytes)));
    }
    Matcher segment = Segment.NAME.matcher(name);
    return segment.matches()
        ? Optional.of(
            new Segment(
                number(segment, 1),
                number(segment, 2),
                number(segment, 3),
                number(segment, 4),
                number(segment, 5),
                segment.group(6),
                Content.of(segment, bytes)))
        : Optional.empty();
  }

  private static long number(Matcher name, int group) {
    return Long.parseLong(name.group(group));
  }
}
