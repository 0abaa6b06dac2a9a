package io.kvorum.replica.data;

import io.kvorum.common.FileOperations;
import io.kvorum.raft.log.LogFile;
import io.kvorum.raft.log.LogFiles;
import io.kvorum.raft.log.LogIdentity;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;

/// The contents of the `identity` file, which ties a data directory to a member.
///
/// ```
/// format=3
/// cluster-id=<hex>
/// member-id=<hex>
/// store-uuid=<uuid>
/// state=founding|member
/// crc32c=<hex of all bytes above>
/// ```
public record StoreIdentity(long clusterId, MemberId memberId, UUID storeUuid, State state) {
  public static final String FILE_NAME = "identity";
  static final int FORMAT = 3;

  private static final List<String> KEYS =
      List.of("format", "cluster-id", "member-id", "store-uuid", "state", "crc32c");

  /// Whether the log and the database are complete.
  public enum State {
    /// The log and the database are still being created and are not valid yet.
    BOOTSTRAPPING("founding"),
    /// Both exist and hold acknowledged data.
    MEMBER("member");

    private final String value;

    State(String value) {
      this.value = value;
    }
  }

  StoreIdentity withState(State next) {
    return new StoreIdentity(clusterId, memberId, storeUuid, next);
  }

  public LogIdentity toLogIdentity() {
    return new LogIdentity(clusterId, memberId, storeUuid);
  }

  /// Reads the file, or returns empty if it does not exist.
  ///
  /// @throws DataDirectoryException if it is corrupt or has another format
  public static Optional<StoreIdentity> read(Path file) throws IOException, DataDirectoryException {
    if (!FileOperations.exists(file)) {
      return Optional.empty();
    }
    String content = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    checkFormat(file, content);
    List<String> values = parseValues(content);
    if (values.size() != KEYS.size() || !values.getLast().equals(computeChecksum(content))) {
      throw corrupt(file);
    }
    try {
      return Optional.of(
          new StoreIdentity(
              Long.parseUnsignedLong(values.get(1), 16),
              new MemberId(Long.parseUnsignedLong(values.get(2), 16)),
              UUID.fromString(values.get(3)),
              values.get(4).equals(State.BOOTSTRAPPING.value)
                  ? State.BOOTSTRAPPING
                  : State.MEMBER));
    } catch (IllegalArgumentException e) {
      throw corrupt(file);
    }
  }

  /// Rejects an unsupported format. The format line comes first and is checked first, so later
  /// versions are free to change the rest.
  private static void checkFormat(Path file, String content) throws DataDirectoryException {
    String firstLine = content.lines().findFirst().orElse("");
    if (!firstLine.startsWith("format=")) {
      throw corrupt(file);
    }
    String format = firstLine.substring("format=".length());
    if (!format.equals(Integer.toString(FORMAT))) {
      throw new DataDirectoryException(
          "data directory has format " + format + ", this version reads format " + FORMAT);
    }
  }

  private static DataDirectoryException corrupt(Path file) {
    return DataDirectoryException.stale("identity file " + file + " is corrupt");
  }

  private static List<String> parseValues(String content) {
    List<String> values = new ArrayList<>();
    int keyIndex = 0;
    for (String line : content.lines().toList()) {
      if (keyIndex == KEYS.size() || !line.startsWith(KEYS.get(keyIndex) + "=")) {
        return List.of();
      }
      values.add(line.substring(KEYS.get(keyIndex).length() + 1));
      keyIndex++;
    }
    return List.copyOf(values);
  }

  private static String computeChecksum(String content) {
    int end = content.indexOf("crc32c=");
    CRC32C crc = new CRC32C();
    crc.update(content.substring(0, Math.max(end, 0)).getBytes(StandardCharsets.UTF_8));
    return Long.toHexString(crc.getValue());
  }

  String encode() {
    String body =
        "format=%d\ncluster-id=%s\nmember-id=%s\nstore-uuid=%s\nstate=%s\n"
            .formatted(
                FORMAT, Long.toHexString(clusterId), memberId.toString(), storeUuid, state.value);
    return body + "crc32c=" + computeChecksum(body + "crc32c=") + "\n";
  }

  /// Atomically and durably replaces the file in `directory`: writes and fsyncs a temporary file,
  /// renames it, and fsyncs the directory.
  void writeTo(LogFiles directory) throws IOException {
    replaceFile(directory, FILE_NAME, encode());
  }

  static void replaceFile(LogFiles directory, String name, String content) throws IOException {
    String temp = name + ".tmp";
    if (directory.list().contains(temp)) {
      directory.delete(temp);
    }
    try (LogFile file = directory.create(temp)) {
      file.writeFully(ByteBuffer.wrap(content.getBytes(StandardCharsets.UTF_8)), 0);
      file.forceAll();
    }
    directory.rename(temp, name);
    directory.forceDirectory();
  }
}
