package io.kvorum.adoption;

import com.google.protobuf.ByteString;
import io.kvorum.adoption.proto.EtcdRoles;
import io.kvorum.adoption.proto.EtcdSnapshot;
import io.kvorum.adoption.proto.EtcdSnapshotFile;
import io.kvorum.common.FileOperations;
import io.kvorum.raft.EntryId;
import io.kvorum.replica.membership.MemberListJson;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.io.JsonStringEncoder;
import tools.jackson.core.json.JsonFactory;

/// A snapshot of etcd's v2 store, which lists the members. etcd 3.5 and 3.6 require one.
///
/// The store is a tree of JSON objects, each with a `Path` followed by a `Value` or `Children`.
///
/// @param snap the directory with etcd's snapshots
/// @param last the last entry that the snapshot includes
record V2Snapshot(Path snap, EntryId last) {
  /// A larger snapshot is not read. It must hold data of the v2 API, since the members alone are
  /// far smaller, and parsing it could exhaust the heap.
  private static final long MAX_SNAPSHOT_BYTES = 16L << 20;

  /// The node whose value has a member's peer URLs, as JSON inside a JSON string.
  private static final Pattern RAFT_ATTRIBUTES_PATH =
      Pattern.compile("/0/members/([0-9a-f]{1,16})/raftAttributes");

  private static final JsonFactory JSON = new JsonFactory();

  private Path file() {
    return snap.resolve("%016x-%016x.snap".formatted(last.term(), last.index()));
  }

  /// Returns the members' IDs and peer URLs, or nothing if the file is missing or too large.
  List<Member> readMembers() throws IOException {
    if (!FileOperations.exists(file()) || Files.size(file()) > MAX_SNAPSHOT_BYTES) {
      return List.of();
    }
    EtcdSnapshotFile content = EtcdSnapshotFile.parseFrom(Files.readAllBytes(file()));
    if (checksum(content.getData()) != content.getChecksum()) {
      throw new IOException(file() + " is damaged");
    }
    return parseMembers(EtcdSnapshot.parseFrom(content.getData()).getStoreJson().toStringUtf8());
  }

  static List<Member> parseMembers(String store) throws IOException {
    List<Member> members = new ArrayList<>();
    try (JsonParser json = JSON.createParser(ObjectReadContext.empty(), store)) {
      Matcher path = RAFT_ATTRIBUTES_PATH.matcher("");
      while (json.nextToken() != null) {
        if (isStringField(json, "Path")) {
          path.reset(json.getString());
        } else if (isStringField(json, "Value") && path.matches()) {
          members.add(
              MemberListJson.read(Long.parseUnsignedLong(path.group(1), 16), json.getString()));
        }
      }
    } catch (JacksonException e) {
      throw new IOException(e.getMessage(), e);
    }
    return members;
  }

  private static boolean isStringField(JsonParser json, String name) {
    return json.hasToken(JsonToken.VALUE_STRING) && name.equals(json.currentName());
  }

  /// Durably writes the file.
  void write(Membership membership, EtcdRoles roles) throws IOException {
    EtcdSnapshot.Builder snapshot =
        EtcdSnapshot.newBuilder().setStoreJson(ByteString.copyFromUtf8(store(membership)));
    snapshot.getMetadataBuilder().setRoles(roles).setIndex(last.index()).setTerm(last.term());
    ByteString data = snapshot.build().toByteString();
    EtcdSnapshotFile content =
        EtcdSnapshotFile.newBuilder().setChecksum(checksum(data)).setData(data).build();
    EtcdDirectory.write(file(), content.toByteString());
  }

  private static long checksum(ByteString data) {
    CRC32C crc = new CRC32C();
    crc.update(data.asReadOnlyByteBuffer());
    return crc.getValue();
  }

  private static String store(Membership membership) {
    String members =
        directory("/0/members", membership.getMembersList().stream().map(V2Snapshot::member));
    String removed =
        directory(
            "/0/removed_members",
            membership.getRemovedList().stream()
                .map(id -> value("/0/removed_members/" + Long.toHexString(id), "")));
    return "{\"Root\":{\"Path\":\"/\",\"Children\":{%s,%s}}}"
        .formatted(directory("/0", Stream.of(members, removed)), directory("/1", Stream.of()));
  }

  /// Returns the directory of one member. Both of its values get the member's whole JSON, because
  /// etcd reads only the fields that it expects from each.
  private static String member(Member member) {
    String path = "/0/members/" + Long.toHexString(member.getId());
    Function<String, String> child = name -> value(path + name, MemberListJson.write(member));
    return directory(path, Stream.of("/attributes", "/raftAttributes").map(child));
  }

  private static String directory(String path, Stream<String> children) {
    return node(path, children.collect(Collectors.joining(",", "\"Children\":{", "}")));
  }

  private static String value(String path, String json) {
    return node(
        path,
        "\"Value\":\"" + new String(JsonStringEncoder.getInstance().quoteAsCharArray(json)) + "\"");
  }

  private static String node(String path, String content) {
    return "\"%s\":{\"Path\":\"%s\",%s}"
        .formatted(path.substring(path.lastIndexOf('/') + 1), path, content);
  }
}
