package io.kvorum.e2e.crash;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Detects that a log segment has been recycled (decision 4): its file has a new segment's name.
final class SegmentTracker {
  private final Path logDirectory;
  private final Map<Object, Path> firstNames = new HashMap<>();

  SegmentTracker(Path logDirectory) {
    this.logDirectory = logDirectory;
  }

  /// Returns whether the log contains a file that an earlier call saw as another segment.
  boolean hasRecycledSegment() throws IOException {
    try (DirectoryStream<Path> segments = Files.newDirectoryStream(logDirectory, "*.segment")) {
      for (Path segment : segments) {
        BasicFileAttributes file = Files.readAttributes(segment, BasicFileAttributes.class);
        Object id = List.of(file.fileKey(), file.creationTime()); // inode numbers are reused
        if (!firstNames.computeIfAbsent(id, _ -> segment).equals(segment)) {
          return true;
        }
      }
    } catch (NoSuchFileException _) {
      // The segment has just become obsolete.
    }
    return false;
  }
}
