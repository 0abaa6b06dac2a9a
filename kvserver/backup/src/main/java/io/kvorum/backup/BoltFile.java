package io.kvorum.backup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import org.jspecify.annotations.Nullable;

/// An untrusted bbolt database, as described by its latest valid meta page (spec/snapshot-file.md
/// §2).
///
/// @param root the root page, which lists all buckets
/// @param pages the total number of pages, including free ones
record BoltFile(FileChannel channel, int pageBytes, long root, long pages) {
  private static final int META_BYTES = 80;
  private static final int MIN_PAGE_BYTES = 1 << 10;
  private static final int MAX_PAGE_BYTES = 1 << 24;
  private static final int MAX_BUFFERED_PAGE_BYTES = 64 << 10;
  private static final long FIRST_PAGE = 2; // after the meta pages

  /// The JDK copies each read through a direct buffer of the same size, which the thread retains.
  private static final int MAX_READ_BYTES = 256 << 10;

  /// The meta page fields used here.
  private record Meta(int pageBytes, long root, long pages, long txid) {}

  /// @throws CorruptBackupException if there is no valid meta page or the file is truncated
  static BoltFile open(FileChannel channel, long size) throws CorruptBackupException {
    Meta latest = findLatestMeta(channel, size);
    if (latest == null) {
      throw new CorruptBackupException("the file is not a backup, or its header is corrupt");
    }
    long availablePages = size / latest.pageBytes();
    if (Long.compareUnsigned(latest.pages(), availablePages) > 0) {
      throw new CorruptBackupException(
          "the file is truncated: it has only %d of %s pages"
              .formatted(availablePages, Long.toUnsignedString(latest.pages())));
    }
    return new BoltFile(channel, latest.pageBytes(), latest.root(), latest.pages());
  }

  /// Finds the valid meta page with the higher transaction ID. The page size is only known from a
  /// valid meta page, so the second one is probed at every possible offset.
  private static @Nullable Meta findLatestMeta(FileChannel channel, long size)
      throws CorruptBackupException {
    Meta latest = readMeta(channel, size, 0);
    for (int offset = MIN_PAGE_BYTES; offset <= MAX_PAGE_BYTES; offset *= 2) {
      Meta second = readMeta(channel, size, offset);
      if (second != null
          && second.pageBytes() == offset
          && (latest == null || (latest.pageBytes() == offset && latest.txid() < second.txid()))) {
        latest = second;
      }
    }
    return latest;
  }

  private static @Nullable Meta readMeta(FileChannel channel, long size, long offset)
      throws CorruptBackupException {
    if (offset + META_BYTES > size) {
      return null;
    }
    ByteBuffer meta =
        read(
            channel,
            offset + BoltFormat.PAGE_HEADER_BYTES,
            META_BYTES - BoltFormat.PAGE_HEADER_BYTES);
    byte[] checksummed = new byte[BoltFormat.CHECKSUMMED_META_BYTES];
    meta.get(0, checksummed);
    int pageBytes = meta.getInt(8);
    boolean isValid =
        meta.getInt(0) == BoltFormat.MAGIC
            && meta.getInt(4) == BoltFormat.VERSION
            && meta.getLong(BoltFormat.CHECKSUMMED_META_BYTES)
                == BoltFormat.fnv1a(checksummed, 0, checksummed.length)
            && pageBytes >= MIN_PAGE_BYTES
            && pageBytes <= MAX_PAGE_BYTES;
    return isValid
        ? new Meta(pageBytes, meta.getLong(16), meta.getLong(40), meta.getLong(48))
        : null;
  }

  /// Returns the page with the given ID, which must be a branch or leaf page.
  BoltPage page(long id) throws CorruptBackupException {
    if (id < FIRST_PAGE || id >= pages) {
      throw new CorruptBackupException("page ID out of range: " + Long.toUnsignedString(id));
    }
    ByteBuffer start = read(id * pageBytes, Math.min(pageBytes, MAX_BUFFERED_PAGE_BYTES));
    long overflow = Integer.toUnsignedLong(start.getInt(12));
    if (start.getLong(0) != id || overflow >= pages - id) {
      throw new CorruptBackupException("page " + id + " is corrupt: invalid header");
    }
    return new BoltPage(this, id, start, (overflow + 1) * pageBytes);
  }

  /// Reads `length` bytes at `position` into a new little-endian heap buffer.
  ByteBuffer read(long position, int length) throws CorruptBackupException {
    return read(channel, position, length);
  }

  private static ByteBuffer read(FileChannel channel, long position, int length)
      throws CorruptBackupException {
    ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    while (bytes.position() < length) {
      bytes.limit(Math.min(length, bytes.position() + MAX_READ_BYTES));
      int count;
      try {
        count = channel.read(bytes, position + bytes.position());
      } catch (IOException e) {
        throw new CorruptBackupException("cannot read the file at offset " + position, e);
      }
      if (count < 0) {
        throw new CorruptBackupException("the file was truncated while being read");
      }
    }
    return bytes.flip();
  }
}
