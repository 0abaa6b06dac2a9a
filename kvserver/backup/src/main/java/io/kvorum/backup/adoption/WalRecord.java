package io.kvorum.backup.adoption;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.zip.CRC32C;

/// A record in etcd's write-ahead log.
///
/// ```
/// length 7 B, little-endian | 0x80 + padding length, or 0 | message | padding to a multiple of 8
/// ```
///
/// The message has a type (1), a CRC32C of all data in the log so far (2), and data (3):
///
/// | type | fields of the data |
/// |---|---|
/// | metadata | 1: member ID, 2: cluster ID |
/// | entry | 1: type, 2: term, 3: index, 4: payload |
/// | state | 1: term, 2: vote, 3: commit index |
/// | CRC | none; it begins each file, with the checksum at the end of the previous one |
/// | snapshot | 1: index, 2: term, 3: the voters (1) and learners (2) |
record WalRecord(long type, ByteString data) {
  static final long METADATA = 1;
  static final long ENTRY = 2;
  static final long STATE = 3;
  static final long CRC = 4;
  static final long SNAPSHOT = 5;

  /// Encodes the first file of a log.
  static ByteString encode(List<WalRecord> records) {
    ByteString file = ByteString.EMPTY;
    CRC32C crc = new CRC32C();
    for (WalRecord record : records) {
      crc.update(record.data().asReadOnlyByteBuffer());
      ByteString message =
          WireMessage.EMPTY
              .with(1, record.type())
              .with(2, crc.getValue())
              .with(3, record.data())
              .encode();
      int padding = -message.size() & 7;
      ByteBuffer frame =
          ByteBuffer.allocate(Long.BYTES + message.size() + padding).order(ByteOrder.LITTLE_ENDIAN);
      frame.putLong(padding == 0 ? message.size() : (0x80L | padding) << 56 | message.size());
      message.copyTo(frame);
      file = file.concat(ByteString.copyFrom(frame.clear()));
    }
    return file;
  }
}
