package io.kvorum.adoption;

import com.google.protobuf.ByteString;
import io.kvorum.adoption.proto.EtcdRoles;
import io.kvorum.adoption.proto.WalIdentity;
import io.kvorum.adoption.proto.WalRecord;
import io.kvorum.adoption.proto.WalSnapshot;
import io.kvorum.adoption.proto.WalState;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/// Encodes etcd's write-ahead log. Each [WalRecord] has the CRC32C of the data of all records up to
/// and including its own, and is framed as follows:
///
/// ```
/// length 7 B, little-endian | 0x80 + padding length, or 0 | record | padding to a multiple of 8
/// ```
final class WalEncoder {
  private final WalIdentity identity;
  private final CRC32C crc = new CRC32C();
  private ByteString bytes = ByteString.EMPTY;

  /// Begins the log as etcd does, with an empty snapshot.
  WalEncoder(MemberId member, long clusterId) {
    identity = WalIdentity.newBuilder().setMemberId(member.value()).setClusterId(clusterId).build();
    addFileHeader();
    add(WalRecord.Type.SNAPSHOT, snapshotAt(EntryId.NONE).build().toByteString());
  }

  void addFileHeader() {
    add(WalRecord.Type.CHECKSUM, ByteString.EMPTY);
    add(WalRecord.Type.IDENTITY, identity.toByteString());
  }

  void addSnapshot(EntryId last, EtcdRoles roles) {
    add(WalRecord.Type.SNAPSHOT, snapshotAt(last).setRoles(roles).build().toByteString());
  }

  private static WalSnapshot.Builder snapshotAt(EntryId last) {
    return WalSnapshot.newBuilder().setIndex(last.index()).setTerm(last.term());
  }

  void addState(WalState.Builder state) {
    add(WalRecord.Type.STATE, state.build().toByteString());
  }

  void add(WalRecord.Type type, ByteString data) {
    crc.update(data.asReadOnlyByteBuffer());
    WalRecord record =
        WalRecord.newBuilder().setType(type).setChecksum(crc.getValue()).setData(data).build();
    int length = record.getSerializedSize();
    int padding = -length & 7;
    ByteBuffer frame =
        ByteBuffer.allocate(Long.BYTES + length + padding).order(ByteOrder.LITTLE_ENDIAN);
    frame.putLong(padding == 0 ? length : (0x80L | padding) << 56 | length);
    frame.put(record.toByteArray());
    bytes = bytes.concat(ByteString.copyFrom(frame.clear()));
  }

  ByteString bytes() {
    return bytes;
  }
}
