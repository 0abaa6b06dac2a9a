package io.kvorum.replica.data;

import io.kvorum.raft.recovery.Incarnation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A copy of the incarnation outside the database, which identifies a member's files while the
/// store is closed, damaged or lost (decision 20). The member directory and the log directory each
/// have one, because they can be on different disks. It holds the origin and the ID, in
/// hexadecimal.
public final class IncarnationFile {
  static final String NAME = "incarnation";
  private static final Pattern CONTENT = Pattern.compile("([0-9a-f]{16}) ([0-9a-f]{16})\n");

  private IncarnationFile() {}

  /// Returns [Incarnation#NONE] if neither copy is readable, or if they contradict each other.
  public static Incarnation read(Path dataDirectory, Path logDirectory) {
    Incarnation ofMember = read(dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY));
    Incarnation ofLog = read(logDirectory);
    if (!ofMember.matches(ofLog)) {
      return Incarnation.NONE;
    }
    return ofMember.equals(Incarnation.NONE) ? ofLog : ofMember;
  }

  private static Incarnation read(Path directory) {
    try {
      Matcher content = CONTENT.matcher(Files.readString(directory.resolve(NAME)));
      return content.matches()
          ? new Incarnation(
              HexFormat.fromHexDigitsToLong(content.group(1)),
              HexFormat.fromHexDigitsToLong(content.group(2)))
          : Incarnation.NONE;
    } catch (IOException e) {
      return Incarnation.NONE;
    }
  }

  /// Durably replaces the copies that differ. Not thread-safe.
  public static void update(DataDirectory directory, Incarnation incarnation) throws IOException {
    for (Path path : List.of(directory.knownPeersDirectory(), directory.wal())) {
      if (!read(path).equals(incarnation)) {
        StoreIdentity.replaceFile(
            directory.files(path),
            NAME,
            "%016x %016x\n".formatted(incarnation.origin(), incarnation.id()));
      }
    }
  }
}
