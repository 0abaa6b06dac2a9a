package io.kvorum.archive;

import com.google.protobuf.ByteString;
import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.common.Digests;
import io.kvorum.common.ErrorMessages;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/// Downloads the objects of an archive, verifies each against the checksum in its name, and
/// decrypts it. Interrupted transfers are retried. Thread-safe.
final class ObjectDownloader {
  private static final int BUFFER_BYTES = 128 << 10;
  private static final int DOWNLOAD_ATTEMPTS = 5;
  private static final Duration DOWNLOAD_BACKOFF = Duration.ofMillis(250);

  private final ObjectStore store;
  private final Compression compression;
  private final Optional<Decryption> decryption;

  ObjectDownloader(ObjectStore store, Compression compression, Optional<Decryption> decryption) {
    this.store = store;
    this.compression = compression;
    this.decryption = decryption;
  }

  /// Downloads a segment into memory, and returns its records.
  SegmentDecoder open(Timeline timeline, Segment segment) throws IOException {
    ByteString.Output bytes = ByteString.newOutput();
    download(
        timeline,
        segment,
        () -> {
          bytes.reset();
          return bytes;
        });
    return new SegmentDecoder(timeline, segment, compression, bytes.toByteString().newInput());
  }

  /// Returns the records of a segment that has been [fetched][#fetch].
  SegmentDecoder open(Timeline timeline, Segment segment, Path file) throws IOException {
    return new SegmentDecoder(timeline, segment, compression, Files.newInputStream(file));
  }

  /// Returns a new file in `scratch` with the backup that a base contains.
  Path fetchBase(Timeline timeline, Base base, Path scratch) throws IOException {
    Path stored = fetch(timeline, base, scratch);
    if (!base.content().isCompressed()) {
      return stored;
    }
    Path backup = Files.createTempFile(scratch, "backup-", "");
    try (InputStream in = compression.decompress(Files.newInputStream(stored));
        OutputStream out = Files.newOutputStream(backup)) {
      // A few forged bytes can expand to any size, and the disk has room for the one in the name.
      byte[] buffer = new byte[BUFFER_BYTES];
      for (long remaining = base.content().rawBytes(); remaining > 0; ) {
        int length = (int) Math.min(buffer.length, remaining);
        try {
          new DataInputStream(in).readFully(buffer, 0, length);
        } catch (IOException e) {
          Files.delete(backup);
          throw new DamageException(
              timeline, base, "cannot be decompressed: " + ErrorMessages.of(e));
        }
        out.write(buffer, 0, length);
        remaining -= length;
      }
    } finally {
      Files.delete(stored);
    }
    return backup;
  }

  /// Downloads, verifies, and decrypts an object into a new file in `scratch`.
  Path fetch(Timeline timeline, ArchiveObject object, Path scratch) throws IOException {
    Path file = Files.createTempFile(scratch, "object-", "");
    try {
      download(timeline, object, () -> Files.newOutputStream(file));
    } catch (DamageException e) {
      Files.delete(file);
      throw e;
    }
    return file;
  }

  private interface Sink {
    /// Returns a stream that replaces whatever was written before.
    OutputStream open() throws IOException;
  }

  /// Calls [#copy], and retries with backoff if the transfer fails. Damage and a wrong key are not
  /// retried.
  private void download(Timeline timeline, ArchiveObject object, Sink sink) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try (OutputStream out = sink.open()) {
        copy(timeline, object, out);
        return;
      } catch (ArchiveException | DamageException e) {
        throw e;
      } catch (IOException e) {
        if (attempt == DOWNLOAD_ATTEMPTS || Thread.currentThread().isInterrupted()) {
          throw new IOException(
              "cannot download %s: %s".formatted(timeline.pathOf(object), ErrorMessages.of(e)));
        }
        LockSupport.parkNanos(DOWNLOAD_BACKOFF.toNanos() << attempt);
      }
    }
  }

  /// Throws if a download ends before the expected number of bytes, which not every transport
  /// reports. An interrupted transfer is then retried, instead of being mistaken for a damaged
  /// object.
  ///
  /// A failure is sticky: once a read has thrown, the source counts as ended. [#decrypt] catches
  /// exceptions, so a transfer that fails during decryption has to fail again on the next read.
  private static final class LengthCheckedInput extends FilterInputStream {
    private long remaining;

    LengthCheckedInput(InputStream in, long bytes) {
      super(in);
      this.remaining = bytes;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      InputStream source = in;
      in = InputStream.nullInputStream(); // stays in place if the read throws
      int count = source.read(buffer, offset, length);
      in = source;
      if (count < 0 && remaining > 0) {
        throw new EOFException("the transfer has ended %d bytes early".formatted(remaining));
      }
      remaining -= Math.max(0, count);
      return count;
    }
  }

  /// Downloads and decrypts an object. The output can be trusted only once this returns.
  private void copy(Timeline timeline, ArchiveObject object, OutputStream out) throws IOException {
    if (object.content().isEncrypted() && decryption.isEmpty()) {
      throw new ArchiveException(
          "the archive is encrypted; give the file with its private key as --identity");
    }
    MessageDigest sha256 = Digests.sha256();
    Optional<IOException> failure = Optional.empty();
    try (InputStream source = store.open(timeline.pathOf(object));
        InputStream stored =
            new DigestInputStream(
                new BufferedInputStream(new LengthCheckedInput(source, object.content().bytes())),
                sha256)) {
      if (object.content().isEncrypted()) {
        failure = decrypt(stored, out);
      }
      stored.transferTo(object.content().isEncrypted() ? OutputStream.nullOutputStream() : out);
    } catch (NoSuchFileException e) {
      throw new DamageException(timeline, object, "is missing");
    }
    if (!HexFormat.of().formatHex(sha256.digest()).equals(object.content().checksum())) {
      throw new DamageException(timeline, object, "is damaged or misnamed: its checksum differs");
    }
    if (failure.isPresent()) {
      throw new ArchiveException(
          "cannot decrypt %s: %s"
              .formatted(timeline.pathOf(object), ErrorMessages.of(failure.get())));
    }
  }

  /// Decrypts `stored` into `out`. It returns a failure instead of throwing it, because the caller
  /// has to finish verifying the checksum before it can tell a wrong key from a damaged object.
  private Optional<IOException> decrypt(InputStream stored, OutputStream out) {
    try {
      decryption.orElseThrow().decrypt(stored).transferTo(out);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(e);
    }
  }
}
