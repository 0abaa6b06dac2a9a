package io.kvorum.archive;

import java.util.HexFormat;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A base or a segment, as its name describes it. The name has everything that is needed to plan a
/// restore and to verify a download, so a listing serves as the archive's manifest. spec/archive.md
/// §1 defines the format. This is the name of a segment, split into its parts:
///
/// ```
/// changes/0000000000000000130    it ends at revision 130
/// -1767225600000                 the latest time of its revisions
/// -120                           it follows revision 120,
/// .9f86d081884c7d65.560          and the segment with this ID and log index
/// .1767225599000                 when the writer last saw the store at 120
/// -t8.501.1c2f09ab-i620          its LogPosition
/// -5210-1873-2c26b46b…           its raw size, stored size, and SHA-256
/// .pb.zst.4a1f7c20.age           it is compressed, and encrypted to these keys
/// ```
///
/// The names of each kind sort by revision. Both kinds are `Comparable`, so that forged names with
/// equal hash codes cannot slow down a hash table.
public sealed interface ArchiveObject {
  String COMPRESSED_SUFFIX = ".zst";

  /// An upper bound on the revision in a name. It is more than any store can reach, or any backup
  /// can hold.
  long MAX_REVISION = 1L << 61;

  /// Returns the name within the timeline.
  String name();

  /// Returns the revision at the end of the object.
  long revision();

  /// Returns milliseconds since the Unix epoch, or 0 if that is unknown.
  long timeMillis();

  LogPosition position();

  Content content();

  /// Describes an object's bytes, as they are stored.
  ///
  /// @param checksum the SHA-256 of the stored bytes, in hexadecimal
  /// @param keyId the [Encryption#keyId], or an empty string if the object is not encrypted
  /// @param bytes the stored size
  /// @param rawBytes the size before compression and encryption
  record Content(String checksum, boolean isCompressed, String keyId, long bytes, long rawBytes) {
    /// The end of every name, from the position on.
    private static final String PATTERN =
        "-t(?<term>\\d{1,18})\\.(?<start>\\d{1,18})\\.(?<crc>[0-9a-f]{8})-i(?<index>\\d{1,18})"
            + "-(?<raw>\\d{1,15})-(?<bytes>\\d{1,15})-(?<checksum>[0-9a-f]{64})"
            + "\\.(?:db|pb)(?<zst>\\.zst)?(?:\\.(?<key>[0-9a-f]{8})\\.age)?";

    public boolean isEncrypted() {
      return !keyId.isEmpty();
    }

    private String toSuffix(String extension) {
      return rawBytes
          + "-"
          + bytes
          + "-"
          + checksum
          + extension
          + (isCompressed ? COMPRESSED_SUFFIX : "")
          + (isEncrypted() ? "." + keyId + ".age" : "");
    }

    private static Content of(Matcher name) {
      return new Content(
          name.group("checksum"),
          name.group("zst") != null,
          Objects.toString(name.group("key"), ""),
          number(name, "bytes"),
          number(name, "raw"));
    }
  }

  /// A full backup.
  ///
  /// @param timeMillis when it was taken, by the clock of the member that took it
  /// @param host the name and address of the machine that took it
  record Base(
      long revision,
      long timeMillis,
      long memberId,
      String host,
      LogPosition position,
      Content content)
      implements ArchiveObject, Comparable<Base> {
    static final String DIRECTORY = "bases/";
    private static final Pattern NAME =
        Pattern.compile(
            DIRECTORY
                + "(?<revision>[0-8]\\d{18})-(?<time>\\d{1,15})-(?<member>[0-9a-f]{1,16})-(?<host>[\\w.-]{1,64})"
                + Content.PATTERN);

    @Override
    public String name() {
      return String.format(
          Locale.ROOT,
          "%s%019d-%d-%x-%s-%s-%s",
          DIRECTORY,
          revision,
          timeMillis,
          memberId,
          host,
          position,
          content.toSuffix(".db"));
    }

    @Override
    public int compareTo(Base other) {
      return name().compareTo(other.name());
    }
  }

  /// Where a segment begins.
  ///
  /// @param revision the revision before the segment's first
  /// @param parent the [Segment#id] of the previous segment, or [Segment#NO_PARENT] if this one
  ///   starts a chain
  /// @param index the parent's log index, or 0
  /// @param timeMillis when the writer last saw the store at `revision`, by its own clock, or 0 if
  ///   that is unknown. The segment's revisions were applied after that, whatever their own
  ///   timestamps say, which lets [TimeResolver#pointAt] detect a member with a slow clock
  record Start(long revision, String parent, long index, long timeMillis) {}

  /// The changes in the revisions `(start.revision, revision]`. That range is empty in two cases:
  /// in the first segment of a chain, which records only the leases and users, and in a
  /// [metadata-only][#isMetadataOnly] segment.
  ///
  /// @param timeMillis the latest time of its revisions, or 0 if that is unknown. For a
  ///   metadata-only segment, it is when the segment was written
  record Segment(long revision, long timeMillis, Start start, LogPosition position, Content content)
      implements ArchiveObject, Comparable<Segment> {
    static final String DIRECTORY = "changes/";
    static final String NO_PARENT = "0".repeat(16);
    private static final Pattern NAME =
        Pattern.compile(
            DIRECTORY
                + "(?<revision>[0-8]\\d{18})-(?<time>\\d{1,15})-(?<after>[0-8]\\d{18}|\\d{1,18})"
                + "\\.(?<parent>[0-9a-f]{16})\\.(?<afterIndex>\\d{1,18})\\.(?<since>\\d{1,15})"
                + Content.PATTERN);

    @Override
    public String name() {
      return String.format(
          Locale.ROOT,
          "%s-%d-%d.%s.%d.%d-%s-%s",
          namePrefix(revision),
          timeMillis,
          afterRevision(),
          start.parent(),
          start.index(),
          start.timeMillis(),
          position,
          content.toSuffix(".pb"));
    }

    @Override
    public int compareTo(Segment other) {
      return name().compareTo(other.name());
    }

    /// Returns what the names of the segments that end at `revision` start with.
    static String namePrefix(long revision) {
      return String.format(Locale.ROOT, "%s%019d", DIRECTORY, revision);
    }

    /// Returns the revision before this segment's first.
    long afterRevision() {
      return start.revision();
    }

    boolean startsChain() {
      return start.parent().equals(NO_PARENT);
    }

    /// Returns whether this segment continues a chain without adding a revision. Such a segment
    /// records changes to leases, users, or roles, which do not create revisions.
    boolean isMetadataOnly() {
      return afterRevision() == revision && !startsChain();
    }

    /// Returns the ID by which the next segment refers to this one: the start of its checksum.
    String id() {
      return content.checksum().substring(0, NO_PARENT.length());
    }
  }

  /// Parses a name within a timeline, or returns empty if no member could have written it.
  ///
  /// Anyone with access to the archive can add names, so they are validated here, and trusted
  /// everywhere else. Only the canonical spelling is accepted. Otherwise, a name with an extra
  /// leading zero would list an object twice, and pruning that name would delete the real object.
  static Optional<ArchiveObject> parse(String name) {
    return decode(name).filter(it -> isPossible(it) && it.name().equals(name));
  }

  private static boolean isPossible(ArchiveObject object) {
    long after = object instanceof Segment segment ? segment.afterRevision() : object.revision();
    return 1 <= after
        && after <= object.revision()
        && object.revision() < MAX_REVISION
        && object.position().termStart() <= object.position().index()
        && object.content().bytes() > 0;
  }

  private static Optional<ArchiveObject> decode(String name) {
    Matcher base = Base.NAME.matcher(name);
    if (base.matches()) {
      return Optional.of(
          new Base(
              number(base, "revision"),
              number(base, "time"),
              HexFormat.fromHexDigitsToLong(base.group("member")),
              base.group("host"),
              position(base),
              Content.of(base)));
    }
    Matcher segment = Segment.NAME.matcher(name);
    if (!segment.matches()) {
      return Optional.empty();
    }
    Start start =
        new Start(
            number(segment, "after"),
            segment.group("parent"),
            number(segment, "afterIndex"),
            number(segment, "since"));
    return Optional.of(
        new Segment(
            number(segment, "revision"),
            number(segment, "time"),
            start,
            position(segment),
            Content.of(segment)));
  }

  private static LogPosition position(Matcher name) {
    return new LogPosition(
        number(name, "term"),
        number(name, "start"),
        HexFormat.fromHexDigits(name.group("crc")),
        number(name, "index"));
  }

  private static long number(Matcher name, String group) {
    return Long.parseLong(name.group(group));
  }
}
