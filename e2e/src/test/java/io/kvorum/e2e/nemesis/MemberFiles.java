package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.Directories;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/// Locates the files in a data directory (decision 7). The member may be running.
record MemberFiles(Path dataDirectory) {
  static MemberFiles of(ClusterMember member) {
    return new MemberFiles(member.dataDirectory());
  }

  /// Returns the database directories. There are two while a snapshot is being installed.
  List<Path> databases() throws IOException {
    return list(dataDirectory.resolve("member"), "db(-\\p{XDigit}+)?");
  }

  /// Returns whether the database is a snapshot that no comparison has confirmed.
  boolean isCopy() throws IOException {
    Path file = dataDirectory.resolve("member/confirmed-index");
    String confirmed =
        "db-%016x"
            .formatted(Files.exists(file) ? Long.parseLong(Files.readString(file).strip()) : 0);
    return databases().stream()
        .anyMatch(database -> database.getFileName().toString().compareTo(confirmed) > 0);
  }

  /// Returns the files that hold the database's keys and values.
  List<Path> tables() throws IOException {
    return inDatabases(".*\\.(sst|blob)");
  }

  /// Returns the files without which the database cannot be opened.
  List<Path> manifests() throws IOException {
    return inDatabases("MANIFEST-\\d+");
  }

  List<Path> segments() throws IOException {
    return list(dataDirectory.resolve("member").resolve("wal"), ".*\\.segment");
  }

  /// Deletes the quarantined copies, as an operator must before the member reaches their limit.
  void deleteQuarantined() throws IOException {
    for (String parent : List.of("member", "member/wal")) {
      for (Path copy : list(dataDirectory.resolve(parent), "stale-\\d+")) {
        Directories.delete(copy);
      }
    }
  }

  private List<Path> inDatabases(String namePattern) throws IOException {
    List<Path> files = new ArrayList<>();
    for (Path database : databases()) {
      files.addAll(list(database, namePattern));
    }
    return files;
  }

  private static List<Path> list(Path directory, String namePattern) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.getFileName().toString().matches(namePattern)).toList();
    } catch (NoSuchFileException _) {
      return List.of();
    }
  }

  /// Replaces the contents of `target` with a copy of this directory.
  MemberFiles copyTo(Path target) throws IOException {
    Directories.copy(dataDirectory, target);
    return new MemberFiles(target);
  }

  /// Flips a random bit of the byte at `offset`.
  static void flipBit(Path file, long offset, SplittableRandom random) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer oneByte = ByteBuffer.allocate(1);
      channel.read(oneByte, offset);
      oneByte.put(0, (byte) (oneByte.get(0) ^ (1 << random.nextInt(Byte.SIZE))));
      channel.write(oneByte.flip(), offset);
    }
  }
}
