package io.kvorum.adoption;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.adoption.proto.EtcdEntry;
import io.kvorum.adoption.proto.EtcdMembershipChange;
import io.kvorum.adoption.proto.EtcdRequestEnvelope;
import io.kvorum.adoption.proto.EtcdRoles;
import io.kvorum.adoption.proto.EtcdV2Request;
import io.kvorum.adoption.proto.WalRecord;
import io.kvorum.adoption.proto.WalState;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.data.DataDirectoryException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Builds the write-ahead log of an etcd member.
public final class TestWal {
  static final long CLUSTER = 0xc1;
  static final long MEMBER = 0xa1;

  private final WalEncoder wal = new WalEncoder(new MemberId(MEMBER), CLUSTER);
  private final List<Integer> fileStarts = new ArrayList<>();
  private final List<String> fileNames = new ArrayList<>();
  private long lastIndex = -1;

  public TestWal() {
    fileStarts.add(0);
    fileNames.add(EtcdWal.FIRST_FILE);
  }

  /// Reads `file` as a log, and ignores it if it is rejected.
  public static void tryRead(Path file) {
    try (EtcdWal wal = EtcdWal.open(List.of(file))) {
      wal.forEachEntryAfter(wal.summary().snapshot().id().index(), _ -> {});
    } catch (IOException | DataDirectoryException _) {
      // rejected
    }
  }

  /// Begins another file.
  TestWal cut() {
    fileStarts.add(wal.bytes().size());
    fileNames.add("%016x-%016x.wal".formatted(fileNames.size(), lastIndex + 1));
    wal.addFileHeader();
    return this;
  }

  public TestWal put(long term, long index, String key) {
    return request(term, index, 4, PutRequest.newBuilder().setKey(utf8(key)).build());
  }

  TestWal request(long term, long index, int field, MessageLite body) {
    return request(term, index, field, body, "", 0);
  }

  TestWal request(
      long term, long index, int field, MessageLite body, String user, long authRevision) {
    // The field is given by number, so that the tests check the schema and can go beyond it.
    var operation = UnknownFieldSet.Field.newBuilder().addLengthDelimited(body.toByteString());
    EtcdRequestEnvelope.Builder request = EtcdRequestEnvelope.newBuilder().setId(index);
    request.getHeaderBuilder().setUser(utf8(user)).setAuthRevision(authRevision);
    request.setUnknownFields(
        UnknownFieldSet.newBuilder().addField(field, operation.build()).build());
    return entry(term, index, EtcdEntry.Type.REQUEST, request);
  }

  TestWal v2Put(long term, long index, String path) {
    return entry(
        term,
        index,
        EtcdEntry.Type.REQUEST,
        EtcdV2Request.newBuilder().setMethod(utf8("PUT")).setPath(utf8(path)));
  }

  public TestWal addVoter(long term, long index, long member) {
    return change(term, index, EtcdMembershipChange.Type.ADD_VOTER, member, "");
  }

  TestWal removeMember(long term, long index, long member) {
    return change(term, index, EtcdMembershipChange.Type.REMOVE, member, "");
  }

  TestWal updateMember(long term, long index, long member, String peerUrl) {
    String json = "{\"id\":%d,\"peerURLs\":[\"%s\"]}".formatted(member, peerUrl);
    return change(term, index, EtcdMembershipChange.Type.UPDATE, member, json);
  }

  private TestWal change(
      long term, long index, EtcdMembershipChange.Type type, long member, String json) {
    var change = EtcdMembershipChange.newBuilder().setType(type).setMemberId(member);
    return entry(term, index, EtcdEntry.Type.MEMBERSHIP_CHANGE, change.setMemberJson(utf8(json)));
  }

  private TestWal entry(long term, long index, EtcdEntry.Type type, MessageLite.Builder payload) {
    lastIndex = index;
    EtcdEntry.Builder entry = EtcdEntry.newBuilder().setType(type).setTerm(term).setIndex(index);
    entry.setPayload(payload.build().toByteString());
    wal.add(WalRecord.Type.ENTRY, entry.build().toByteString());
    return this;
  }

  public TestWal snapshot(long term, long index, long... voters) {
    EtcdRoles.Builder roles = EtcdRoles.newBuilder();
    Arrays.stream(voters).forEach(roles::addVoters);
    wal.addSnapshot(new EntryId(term, index), roles.build());
    return this;
  }

  public TestWal state(long term, long commitIndex) {
    wal.addState(WalState.newBuilder().setTerm(term).setCommitIndex(commitIndex));
    return this;
  }

  static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /// Returns the contents of all files.
  public byte[] bytes() {
    return wal.bytes().toByteArray();
  }

  List<Path> writeTo(Path directory) throws IOException {
    Files.createDirectories(directory);
    List<Path> files = new ArrayList<>();
    for (int i = 0; i < fileNames.size(); i++) {
      int end = i + 1 < fileStarts.size() ? fileStarts.get(i + 1) : wal.bytes().size();
      ByteString content = wal.bytes().substring(fileStarts.get(i), end);
      files.add(Files.write(directory.resolve(fileNames.get(i)), content.toByteArray()));
    }
    return files;
  }
}
