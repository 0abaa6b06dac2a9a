package io.kvorum.adoption;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.adoption.proto.WalRecord;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/// Reads and verifies the [records][WalEncoder] in one file of etcd's write-ahead log.
///
/// An invalid record can mean two things. If etcd was killed while it wrote the record, the record
/// was never acknowledged, and the log simply ends before it. If the disk has damaged it, ending
/// the log there could drop acknowledged writes.
///
/// The reader tells them apart by what is on disk. etcd preallocates its files with zeros, and
/// writes reach the disk in whole sectors, so a *torn* record stops at a sector boundary and is
/// followed only by zeros. For example, an invalid record from offset 1,000 to 1,600 is torn if the
/// file has only zeros from 1,536 on. If it has data at 1,590, its last sector was written, and it
/// is damaged. Any damage is an error, even where etcd would truncate the log.
final class WalFileReader {
  private static final int SECTOR_BYTES = 512;
  private static final int BUFFER_BYTES = 64 << 10;

  /// The polynomial of CRC32C, in the bit order in which the checksum is computed.
  private static final int REVERSED_POLYNOMIAL = 0x82f63b78;

  /// An upper bound on the bytes that precede the data in a record's message: its type, its
  /// checksum, and the tag and length of the data.
  private static final int PREFIX_BYTES = 16;

  private final Path path;
  private final FileChannel channel;
  private final InputStream in;
  private final long size;
  private final CRC32C crc = new CRC32C();
  private long position;

  /// The checksum in the file's first record, which must be the one that the previous file ends
  /// with.
  private long initialChecksum;

  private boolean isTorn;

  /// Reads from the start of `channel`, and leaves it open.
  WalFileReader(Path path, FileChannel channel) throws IOException {
    this.path = path;
    this.channel = channel;
    this.in = new BufferedInputStream(Channels.newInputStream(channel.position(0)), BUFFER_BYTES);
    this.size = channel.size();
  }

  /// Returns the next record, or empty at the end. It must not be called again after that.
  Optional<WalRecord> next() throws IOException {
    byte[] headerBytes = Arrays.copyOf(in.readNBytes(Long.BYTES), Long.BYTES);
    long header = ByteBuffer.wrap(headerBytes).order(ByteOrder.LITTLE_ENDIAN).getLong();
    if (header == 0) {
      if (position == 0 || endOfData() > position) {
        throw corrupt();
      }
      return Optional.empty();
    }
    long length = header & ((1L << 56) - 1);
    int padding = (int) (header >>> 56) & 7;
    long end = position + Long.BYTES + length;
    if (end <= size && length <= Math.min(Runtime.getRuntime().maxMemory() / 8, 1 << 30)) {
      Optional<WalRecord> record = decode(in.readNBytes((int) length));
      if (record.isPresent()) {
        position = end + in.readNBytes(padding).length;
        return record;
      }
    }
    isTorn = isIncomplete(length);
    if (!isTorn) {
      throw corrupt();
    }
    return Optional.empty();
  }

  /// Parses a record, and adds it to the running checksum. Returns empty if it is invalid, and then
  /// leaves the checksum as it was.
  private Optional<WalRecord> decode(byte[] bytes) {
    WalRecord record;
    try {
      record = WalRecord.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      return Optional.empty();
    }
    if (position == 0) {
      initialChecksum = record.getChecksum();
      seed((int) initialChecksum);
    }
    long checksum = crc.getValue();
    crc.update(record.getData().asReadOnlyByteBuffer());
    if (crc.getValue() != record.getChecksum()
        || (position == 0) != (record.getType() == WalRecord.Type.CHECKSUM)) {
      seed((int) checksum);
      return Optional.empty();
    }
    return Optional.of(record);
  }

  /// Sets the running checksum to a given value.
  ///
  /// etcd's checksum continues from one file to the next, but [CRC32C] can only start from scratch.
  /// Any state can be reached with four bytes of input, though. This runs the CRC's shift register
  /// backward for 32 bits to find those bytes, and feeds them to a fresh checksum.
  private void seed(int checksum) {
    int state = ~checksum;
    for (int bit = 0; bit < Integer.SIZE; bit++) {
      state = state < 0 ? (state ^ REVERSED_POLYNOMIAL) << 1 | 1 : state << 1;
    }
    crc.reset();
    crc.update(ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN).putInt(~state).flip());
  }

  /// Returns whether the current record is torn, meaning that at least its last sector was never
  /// written.
  ///
  /// The length in the frame has no checksum, and a flipped bit in it would make a complete record
  /// look longer than what was written. If enough of the message is there, that length must
  /// therefore agree with the one that the message gives for its data.
  private boolean isIncomplete(long length) throws IOException {
    long start = position + Long.BYTES;
    long written = Math.min(size, Math.ceilDiv(endOfData(), SECTOR_BYTES) * SECTOR_BYTES);
    if (position == 0 || written >= start + length) {
      return false;
    }
    if (written < start + PREFIX_BYTES) {
      return true;
    }
    CodedInputStream prefix = CodedInputStream.newInstance(read(start, PREFIX_BYTES));
    try {
      prefix.skipField(prefix.readTag());
      prefix.skipField(prefix.readTag());
      prefix.readTag();
      long dataBytes = prefix.readUInt64();
      return prefix.getTotalBytesRead() + dataBytes == length;
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
  }

  /// Returns the offset after the last byte that is not zero, but at least the current position.
  private long endOfData() throws IOException {
    byte[] zeros = new byte[BUFFER_BYTES];
    for (long end = size; end > position; end -= BUFFER_BYTES) {
      int length = (int) Math.min(BUFFER_BYTES, end - position);
      byte[] chunk = read(end - length, length);
      if (!Arrays.equals(chunk, 0, length, zeros, 0, length)) {
        int count = length;
        while (chunk[count - 1] == 0) {
          count--;
        }
        return end - length + count;
      }
    }
    return position;
  }

  private byte[] read(long offset, int length) throws IOException {
    byte[] bytes = new byte[length];
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    while (buffer.hasRemaining()) {
      if (channel.read(buffer, offset + buffer.position()) < 0) {
        throw corrupt();
      }
    }
    return bytes;
  }

  /// Returns whether this file directly follows `previous`, which must have been read to its end:
  /// that file is not torn, and its last checksum is this file's first. This file's first record
  /// must have been read.
  boolean continues(WalFileReader previous) {
    return !previous.isTorn && initialChecksum == previous.crc.getValue();
  }

  private IOException corrupt() {
    return new IOException("%s is damaged at offset %d".formatted(path, position));
  }
}
