package io.kvorum.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.membership.MemberListJson;
import io.kvorum.replica.proto.storage.Member;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/// Parses the write-ahead log created by `etcdutl snapshot restore` (decision 45).
///
/// Each record is an 8-byte little-endian header (56 bits of length, then 3 bits of padding length)
/// followed by a protobuf message (1: type, 2: cumulative CRC32C, 3: data). A restore writes these
/// records, followed by zeros:
///
/// | type | data |
/// |---|---|
/// | CRC | none |
/// | metadata | 1: member ID, 2: cluster ID |
/// | snapshot | empty |
/// | entry, one per member | 4: a configuration change, whose field 4 is the member as JSON |
/// | state | term, vote and commit index |
/// | snapshot | covers those entries |
///
/// etcd appends a record before it votes or accepts a write, so a log that etcd has used contains
/// more records.
final class EtcdWalReader {
  static final String FILE_NAME = "0000000000000000-0000000000000000.wal";

  private static final long METADATA = 1;
  private static final long ENTRY = 2;
  private static final long STATE = 3;
  private static final long CRC = 4;
  private static final long SNAPSHOT = 5;

  /// Far more than a restore writes for any real cluster.
  private static final int MAX_BYTES = 1 << 20;

  private EtcdWalReader() {}

  private record WalRecord(long type, ByteString data) {}

  /// Returns the IDs and members of the restored cluster, or empty if this is not a freshly
  /// restored log.
  static Optional<BootstrapInfo> read(InputStream file) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(file.readNBytes(MAX_BYTES)).order(ByteOrder.LITTLE_ENDIAN);
    try {
      return toBootstrap(parseRecords(bytes));
    } catch (InvalidProtocolBufferException e) {
      return Optional.empty();
    }
  }

  /// Returns all records, or an empty list if one is corrupt or they are followed by anything but
  /// zeros.
  private static List<WalRecord> parseRecords(ByteBuffer bytes)
      throws InvalidProtocolBufferException {
    List<WalRecord> records = new ArrayList<>();
    CRC32C crc = new CRC32C();
    while (bytes.remaining() >= Long.BYTES) {
      long header = bytes.getLong();
      if (header == 0) {
        int rest = bytes.remaining();
        return bytes.equals(ByteBuffer.allocate(rest)) ? records : List.of();
      }
      long length = header & ((1L << 56) - 1);
      int padding = (int) (header >>> 56) & 7;
      if (length + padding > bytes.remaining()) {
        return List.of();
      }
      UnknownFieldSet fields = UnknownFieldSet.parseFrom(ByteString.copyFrom(bytes, (int) length));
      bytes.position(bytes.position() + padding);
      ByteString data = bytesField(fields, 3);
      crc.update(data.asReadOnlyByteBuffer());
      if (varintField(fields, 2) != crc.getValue()) {
        return List.of();
      }
      records.add(new WalRecord(varintField(fields, 1), data));
    }
    // A copied file might lack the preallocated zeros.
    return bytes.hasRemaining() || bytes.limit() == MAX_BYTES ? List.of() : records;
  }

  private static Optional<BootstrapInfo> toBootstrap(List<WalRecord> records) throws IOException {
    List<WalRecord> entries =
        records.stream().filter(walRecord -> walRecord.type() == ENTRY).toList();
    List<Long> expected = new ArrayList<>(List.of(CRC, METADATA, SNAPSHOT));
    entries.forEach(entry -> expected.add(ENTRY));
    expected.addAll(List.of(STATE, SNAPSHOT));
    if (!records.stream().map(WalRecord::type).toList().equals(expected)) {
      return Optional.empty();
    }
    List<Member> members = new ArrayList<>();
    for (WalRecord entry : entries) {
      UnknownFieldSet fields = UnknownFieldSet.parseFrom(entry.data());
      if (varintField(fields, 1) != 1 || varintField(fields, 2) != 1) {
        return Optional.empty(); // not a term 1 configuration change
      }
      ByteString json = bytesField(UnknownFieldSet.parseFrom(bytesField(fields, 4)), 4);
      for (Member member : MemberListJson.read("[" + json.toStringUtf8() + "]")) {
        // Must match what Kvorum's own restore produces, so that both tools can restore one
        // cluster.
        members.add(
            Member.newBuilder()
                .setId(member.getId())
                .addAllPeerUrls(member.getPeerUrlsList())
                .build());
      }
    }
    UnknownFieldSet metadata = UnknownFieldSet.parseFrom(records.get(1).data());
    long localMemberId = varintField(metadata, 1);
    if (members.stream().noneMatch(member -> member.getId() == localMemberId)) {
      return Optional.empty();
    }
    return Optional.of(
        new BootstrapInfo(
            varintField(metadata, 2),
            new MemberId(localMemberId),
            members,
            BootstrapInfo.Kind.NEW_CLUSTER));
  }

  private static long varintField(UnknownFieldSet fields, int field) {
    List<Long> values = fields.getField(field).getVarintList();
    return values.isEmpty() ? 0 : values.getLast();
  }

  private static ByteString bytesField(UnknownFieldSet fields, int field) {
    List<ByteString> values = fields.getField(field).getLengthDelimitedList();
    return values.isEmpty() ? ByteString.EMPTY : values.getLast();
  }
}
