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
/// A process that is killed can leave an incomplete record, which ends at a sector boundary and is
/// followed only by zeros. Any other damage is an error, even where etcd would truncate the log.
final class WalFileReader {
  private static final int SECTOR_BYTES = 512;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int REVERSED_POLYNOMIAL = 0x82f63b78;

  /// The most that precedes the data in a record's message.
  private static final int PREFIX_BYTES = 16;

  private final Path path;
  private final FileChannel channel;
  private final InputStream in;
  private final long size;
  private final CRC32C crc = new CRC32C();
  private long position;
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

  /// [CRC32C] cannot resume from a checksum, so this feeds it the four bytes that produce it.
  private void seed(int checksum) {
    int state = ~checksum;
    for (int bit = 0; bit < Integer.SIZE; bit++) {
      state = state < 0 ? (state ^ REVERSED_POLYNOMIAL) << 1 | 1 : state << 1;
    }
    crc.reset();
    crc.update(ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN).putInt(~state).flip());
  }

  /// Returns whether only the beginning of the current record was written. The length in its header
  /// has no checksum, so it is compared with the one in the message.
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

  /// Returns whether this file, whose first record has been read, continues a complete `previous`.
  boolean continues(WalFileReader previous) {
    return !previous.isTorn && initialChecksum == previous.crc.getValue();
  }

  private IOException corrupt() {
    return new IOException("%s is damaged at offset %d".formatted(path, position));
  }
}
