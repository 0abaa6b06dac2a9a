package io.kvorum.replica.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogFile;
import io.kvorum.raft.log.LogFiles;
import io.kvorum.replica.proto.storage.Member;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/// The `peer-urls` file, which tells a member where its cluster was last seen, even if nothing else
/// in its data directory is usable. Each line has the comma-separated peer URLs of one voter. It is
/// only a hint, so it has no checksum.
public final class PeerUrlsFile {
  static final String NAME = "peer-urls";
  private static final String TEMP_NAME = NAME + ".tmp";
  private static final int MAX_BYTES = 64 << 10;

  private final Path memberDirectory;

  public PeerUrlsFile(Path dataDirectory) {
    this.memberDirectory = dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY);
  }

  /// Returns the URLs of each voter, or an empty list if there is no file.
  public List<List<String>> read() throws IOException {
    try (InputStream file = Files.newInputStream(memberDirectory.resolve(NAME))) {
      return new String(file.readNBytes(MAX_BYTES), UTF_8)
          .lines()
          .map(line -> List.of(line.split(",", -1)))
          .toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  void delete() throws IOException {
    Files.deleteIfExists(memberDirectory.resolve(NAME));
  }

  /// Atomically and durably replaces the file. The caller must hold the directory's lock.
  public void write(List<Member> members) throws IOException {
    String content =
        members.stream()
            .filter(member -> !member.getLearner())
            .map(member -> String.join(",", member.getPeerUrlsList()) + "\n")
            .collect(Collectors.joining());
    Files.deleteIfExists(memberDirectory.resolve(TEMP_NAME));
    LogFiles files = DirectoryFiles.openDirectory(memberDirectory);
    try (LogFile file = files.create(TEMP_NAME)) {
      file.writeFully(ByteBuffer.wrap(content.getBytes(UTF_8)), 0);
      file.forceAll();
    }
    files.rename(TEMP_NAME, NAME);
    files.forceDirectory();
  }
}
