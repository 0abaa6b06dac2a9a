package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Content;
import io.kvorum.common.Digests;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.checkpoint.IncrementalSync;
import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Optional;

/// Writes an object to a private temporary file, optionally compressing and then encrypting it. Not
/// thread-safe.
final class ObjectOutput implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 << 10;

  private final Path file;
  private final boolean isCompressed;
  private final String keyId;
  private final MessageDigest sha256 = Digests.sha256();
  private final FileChannel channel;
  private final OutputStream out;
  private long rawBytes;

  /// Replaces `file`, which [#close] deletes.
  ObjectOutput(Path file, Optional<Compression> compression, Optional<Encryption> encryption)
      throws IOException {
    this.file = file;
    this.isCompressed = compression.isPresent();
    this.keyId = encryption.map(Encryption::keyId).orElse("");
    Files.deleteIfExists(file);
    this.channel = PrivateFiles.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    try {
      OutputStream stored =
          new DigestOutputStream(IncrementalSync.newOutputStream(channel), sha256);
      OutputStream encrypting =
          encryption.isPresent() ? encryption.get().cipher().encrypt(stored) : stored;
      this.out =
          new BufferedOutputStream(
              counting(isCompressed ? compression.get().compress(encrypting) : encrypting),
              BUFFER_BYTES);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /// The returned stream counts only array writes, so it must be wrapped in a buffer.
  private OutputStream counting(OutputStream target) {
    return new FilterOutputStream(target) {
      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        rawBytes += length;
        target.write(bytes, offset, length);
      }
    };
  }

  Path file() {
    return file;
  }

  OutputStream stream() {
    return out;
  }

  /// Completes the file, and returns the sizes and the checksum for the object's name.
  Content finish() throws IOException {
    out.close();
    channel.close();
    return new Content(
        HexFormat.of().formatHex(sha256.digest()), isCompressed, keyId, Files.size(file), rawBytes);
  }

  @Override
  public void close() throws IOException {
    channel.close();
    try {
      out.close(); // frees the compressor
    } catch (IOException ignored) {
      // The rest of an unfinished object cannot be written, and is not needed.
    }
    IncrementalSync.delete(file);
  }
}
