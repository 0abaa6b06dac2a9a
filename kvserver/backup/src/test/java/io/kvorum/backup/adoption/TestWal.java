package io.kvorum.backup.adoption;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.replica.data.DataDirectoryException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Builds the write-ahead log of an etcd member.
public final class TestWal {
  static final long CLUSTER = 0xc1;
  static final long MEMBER = 0xa1;

  private static final WireMessage EMPTY = WireMessage.EMPTY;

  private final List<WalRecord> records = new ArrayList<>();
  private final List<Integer> fileStarts = new ArrayList<>();
  private final List<String> fileNames = new ArrayList<>();
  private long lastIndex = -1;

  public TestWal() {
    cut().snapshot(0, 0);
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
    fileStarts.add(records.size());
    fileNames.add("%016x-%016x.wal".formatted(fileNames.size(), lastIndex + 1));
    return add(WalRecord.CRC, EMPTY)
        .add(WalRecord.METADATA, EMPTY.with(1, MEMBER).with(2, CLUSTER));
  }

  public TestWal put(long term, long index, String key) {
    return request(term, index, 4, PutRequest.newBuilder().setKey(utf8(key)).build());
  }

  TestWal request(long term, long index, int field, MessageLite body) {
    return request(term, index, field, body, "", 0);
  }

  TestWal request(
      long term, long index, int field, MessageLite body, String user, long authRevision) {
    WireMessage header = EMPTY.with(1, index).with(2, utf8(user)).with(3, authRevision);
    return entry(term, index, 0, EMPTY.with(field, body.toByteString()).with(100, header.encode()));
  }

  TestWal v2Put(long term, long index, String path) {
    return entry(term, index, 0, EMPTY.with(1, index).with(2, utf8("PUT")).with(3, utf8(path)));
  }

  public TestWal addVoter(long term, long index, long member) {
    return entry(term, index, 1, EMPTY.with(2, 0).with(3, member));
  }

  TestWal removeMember(long term, long index, long member) {
    return entry(term, index, 1, EMPTY.with(2, 1).with(3, member));
  }

  TestWal updateMember(long term, long index, long member, String peerUrl) {
    String json = "{\"id\":%d,\"peerURLs\":[\"%s\"]}".formatted(member, peerUrl);
    return entry(term, index, 1, EMPTY.with(2, 2).with(3, member).with(4, utf8(json)));
  }

  private TestWal entry(long term, long index, long type, WireMessage payload) {
    lastIndex = index;
    return add(
        WalRecord.ENTRY,
        EMPTY.with(1, type).with(2, term).with(3, index).with(4, payload.encode()));
  }

  public TestWal snapshot(long term, long index, long... voters) {
    WireMessage roles = EMPTY;
    for (long voter : voters) {
      roles = roles.with(1, voter);
    }
    return add(WalRecord.SNAPSHOT, EMPTY.with(1, index).with(2, term).with(3, roles.encode()));
  }

  public TestWal state(long term, long commitIndex) {
    return add(WalRecord.STATE, EMPTY.with(1, term).with(3, commitIndex));
  }

  private TestWal add(long type, WireMessage data) {
    records.add(new WalRecord(type, data.encode()));
    return this;
  }

  static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /// Returns the contents of all files.
  public byte[] bytes() {
    return WalRecord.encode(records).toByteArray();
  }

  List<Path> writeTo(Path directory) throws IOException {
    Files.createDirectories(directory);
    List<Path> files = new ArrayList<>();
    for (int i = 0; i < fileNames.size(); i++) {
      int end = i + 1 < fileStarts.size() ? fileStarts.get(i + 1) : records.size();
      int offset = WalRecord.encode(records.subList(0, fileStarts.get(i))).size();
      ByteString content = WalRecord.encode(records.subList(0, end)).substring(offset);
      files.add(Files.write(directory.resolve(fileNames.get(i)), content.toByteArray()));
    }
    return files;
  }
}
