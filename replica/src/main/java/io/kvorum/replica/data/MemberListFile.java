package io.kvorum.replica.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.replica.membership.MemberListJson;
import io.kvorum.replica.proto.storage.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A copy of the member list outside the database, with which a member finds its peers when the
/// database is unreadable or not open yet (decisions 16 and 19). It is only a hint, because the
/// handshake verifies each peer.
public final class MemberListFile {
  private static final Logger log = LoggerFactory.getLogger(MemberListFile.class);
  static final String NAME = "members.json";

  private MemberListFile() {}

  /// Returns the members, or none if the file is missing or unreadable.
  public static List<Member> read(Path dataDirectory) {
    try {
      Path file = dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY).resolve(NAME);
      return MemberListJson.read(Files.readString(file, UTF_8));
    } catch (IOException e) {
      return List.of();
    }
  }

  /// Replaces the file if the IDs, URLs or roles have changed. A failure is only logged. Not
  /// thread-safe.
  public static void update(DataDirectory directory, List<Member> members) {
    String content =
        MemberListJson.write(
            members.stream()
                .map(member -> member.toBuilder().clearName().clearClientUrls().build())
                .toList());
    if (!content.equals(MemberListJson.write(read(directory.path())))) {
      try {
        StoreIdentity.replaceFile(directory.files(directory.knownPeersDirectory()), NAME, content);
      } catch (IOException e) {
        log.atWarn().addKeyValue("error", e).log("failed to save the member list");
      }
    }
  }
}
