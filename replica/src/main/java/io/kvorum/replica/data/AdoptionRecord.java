package io.kvorum.replica.data;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.common.FileOperations;
import io.kvorum.raft.EntryId;
import io.kvorum.replica.proto.peer.AdoptionDecision;
import io.kvorum.replica.proto.peer.AdoptionStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;

/// Encodes and decodes the body of the `/adoption` peer endpoint: a JSON string that holds an
/// [AdoptionStatus] in Base64. A member stores the decision in `member/adoption`, and goes on
/// serving it to peers that were down when it was made.
public final class AdoptionRecord {
  public static final String PATH = "/adoption";

  private AdoptionRecord() {}

  public static String encode(AdoptionStatus.Builder status) {
    return '"' + Base64.getEncoder().encodeToString(status.build().toByteArray()) + '"';
  }

  /// Returns empty if the body is malformed.
  public static Optional<AdoptionStatus> decode(String body) {
    try {
      return Optional.of(
          AdoptionStatus.parseFrom(Base64.getDecoder().decode(body.replace("\"", ""))));
    } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
      return Optional.empty();
    }
  }

  /// Returns the body that a running member serves, if it has adopted its directory.
  public static Optional<String> stored(Path dataDirectory) throws IOException {
    return readDecision(dataDirectory)
        .map(decision -> encode(AdoptionStatus.newBuilder().setDecision(decision)));
  }

  /// Returns the last entry of the log that the cluster continues, if it was adopted from etcd.
  public static Optional<EntryId> adoptedEntry(Path dataDirectory) throws IOException {
    return readDecision(dataDirectory)
        .map(AdoptionDecision::getSource)
        .map(source -> new EntryId(source.getLastTerm(), source.getLastIndex()));
  }

  public static Optional<AdoptionDecision> readDecision(Path dataDirectory) throws IOException {
    Path file = file(dataDirectory);
    try {
      return FileOperations.exists(file)
          ? Optional.of(AdoptionDecision.parseFrom(Files.readAllBytes(file)))
          : Optional.empty();
    } catch (InvalidProtocolBufferException e) {
      throw new IOException(file + " is corrupt; delete it if all members have switched", e);
    }
  }

  public static Path file(Path dataDirectory) {
    return dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY).resolve("adoption");
  }
}
