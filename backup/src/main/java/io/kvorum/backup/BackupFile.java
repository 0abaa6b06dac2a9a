package io.kvorum.backup;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.zip.CRC32C;

/// An open Kvorum or etcd backup file (spec/snapshot-file.md). Reads are thread-safe.
///
/// The contents are untrusted: for any input, a read either succeeds or throws [DamagedBackup].
public final class BackupFile implements AutoCloseable {
  private static final int DIGEST_BYTES = 32;
  private static final int SECTOR_BYTES = 512; // the size without the digest is a multiple of this
  private static final int PIECE_BYTES = 256 << 10;
  private static final long SMALL_BYTES =
      16 << 20; // smaller files are checked on the calling thread

  private final CompletableFuture<Void> digest;
  private final BoltFile database;
  private final SequencedMap<String, byte[]> buckets = new LinkedHashMap<>();

  private BackupFile(CompletableFuture<Void> digest, BoltFile database) throws DamagedBackup {
    this.digest = digest;
    this.database = database;
    BoltRows names = BoltRows.ofRoot(database);
    while (names.next()) {
      String name = new String(names.key(), StandardCharsets.ISO_8859_1);
      if (!names.isBucket()) {
        throw new DamagedBackup("expected a bucket but found a value");
      }
      buckets.put(name, names.value());
    }
    if (!buckets.containsKey(nameOf(Bucket.KEY)) || !buckets.containsKey(nameOf(Bucket.META))) {
      throw new DamagedBackup("the file is a database, but not an etcd or Kvorum backup");
    }
  }

  /// Opens a backup and starts verifying its digest according to `rule`. [#requireDigest] waits for
  /// the result.
  ///
  /// @throws DamagedBackup if the file is unusable; digest errors use etcd's messages
  public static BackupFile open(Path path, DigestRule rule) throws IOException {
    FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
    CompletableFuture<Void> digest = CompletableFuture.completedFuture(null);
    try {
      boolean hasDigest = file.size() % SECTOR_BYTES == DIGEST_BYTES;
      long bytes = hasDigest ? file.size() - DIGEST_BYTES : file.size();
      if (!hasDigest && rule == DigestRule.DEMANDED) {
        throw new DamagedBackup("snapshot missing hash but --skip-hash-check=false");
      }
      if (hasDigest && rule != DigestRule.IGNORED) {
        digest = checkDigest(path, bytes);
        if (digest.isDone()) {
          join(digest);
        }
      }
      return new BackupFile(digest, BoltFile.in(file, bytes));
    } catch (Throwable failure) {
      file.close();
      join(digest); // a digest mismatch would be the root cause
      throw failure;
    }
  }

  private static CompletableFuture<Void> checkDigest(Path path, long bytes) {
    return CompletableFuture.runAsync(
        () -> {
          try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ)) {
            checkDigest(file, bytes);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        bytes < SMALL_BYTES
            ? Runnable::run
            : work -> Thread.ofPlatform().name("check-digest").daemon().start(work));
  }

  private static void join(CompletableFuture<Void> digest) throws IOException {
    try {
      digest.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof UncheckedIOException failure) {
        throw failure.getCause();
      }
      throw e;
    }
  }

  /// Waits for digest verification to complete. Callers that detect other corruption should report
  /// a digest mismatch instead, since it is the root cause.
  ///
  /// @throws DamagedBackup if the digest does not match
  public void requireDigest() throws IOException {
    join(digest);
  }

  private static void checkDigest(FileChannel file, long bytes) throws IOException {
    MessageDigest digest = sha256();
    ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
    for (long at = 0; at < bytes; at += piece.limit()) {
      read(file, piece.clear().limit((int) Math.min(PIECE_BYTES, bytes - at)), at);
      digest.update(piece);
    }
    read(file, piece.clear().limit(DIGEST_BYTES), bytes);
    byte[] expected = Arrays.copyOf(piece.array(), DIGEST_BYTES);
    byte[] found = digest.digest();
    if (!MessageDigest.isEqual(expected, found)) {
      throw new DamagedBackup("expected sha256 " + decimal(expected) + ", got " + decimal(found));
    }
  }

  /// Fills the buffer from the given file position and flips it.
  private static void read(FileChannel file, ByteBuffer piece, long at) throws IOException {
    while (piece.hasRemaining()) {
      if (file.read(piece, at + piece.position()) < 0) {
        throw new DamagedBackup("the file was truncated while being read");
      }
    }
    piece.flip();
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }

  /// Formats bytes the way Go does: `[7 0 255]`.
  private static String decimal(byte[] bytes) {
    List<String> numbers = new ArrayList<>();
    for (byte each : bytes) {
      numbers.add(Integer.toString(Byte.toUnsignedInt(each)));
    }
    return "[" + String.join(" ", numbers) + "]";
  }

  /// Returns a bucket's name as it appears in [#buckets].
  static String nameOf(Bucket bucket) {
    return new String(bucket.key(), StandardCharsets.ISO_8859_1);
  }

  /// Returns the database size, excluding the digest and any trailing bytes in a copied file.
  public long bytes() {
    return database.pages() * database.pageBytes();
  }

  /// Returns all bucket names in order, one byte per character.
  List<String> buckets() {
    return List.copyOf(buckets.keySet());
  }

  /// Returns a cursor over the `key` bucket.
  BoltRows changes() throws DamagedBackup {
    return rows(nameOf(Bucket.KEY));
  }

  /// Returns a cursor over every `step`th page of the `key` bucket.
  BoltRows someChanges(int step) throws DamagedBackup {
    return rows(nameOf(Bucket.KEY), step);
  }

  /// Returns a cursor over an existing bucket.
  BoltRows rows(String bucket) throws DamagedBackup {
    return rows(bucket, 1);
  }

  private BoltRows rows(String bucket, int step) throws DamagedBackup {
    byte[] described = buckets.get(bucket);
    if (described == null) {
      throw new DamagedBackup("missing bucket " + bucket);
    }
    return BoltRows.of(database, described, step);
  }

  /// Receives the rows of a bucket.
  @FunctionalInterface
  interface RowReader {
    void take(byte[] key, byte[] value) throws DamagedBackup;
  }

  /// Iterates over a bucket. Old releases do not write all buckets, so a missing one is treated as
  /// empty.
  void forEach(Bucket bucket, RowReader reader) throws DamagedBackup {
    if (buckets.containsKey(nameOf(bucket))) {
      BoltRows rows = rows(nameOf(bucket));
      while (rows.next()) {
        reader.take(rows.key(), rows.value());
      }
    }
  }

  /// Returns the value of the named key, or an empty array if it is absent.
  byte[] value(Bucket bucket, String name) throws DamagedBackup {
    byte[] wanted = name.getBytes(StandardCharsets.US_ASCII);
    byte[][] found = {{}};
    forEach(
        bucket,
        (key, value) -> {
          if (Arrays.equals(key, wanted)) {
            found[0] = value;
          }
        });
    return found[0];
  }

  /// Parses a message that aliases `bytes`.
  static <T> T parse(byte[] bytes, Parser<T> parser) throws DamagedBackup {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
    in.enableAliasing(true);
    try {
      T message = parser.parseFrom(in);
      in.checkLastTagWas(0);
      return message;
    } catch (InvalidProtocolBufferException e) {
      throw new DamagedBackup("a record cannot be decoded: " + e.getMessage());
    }
  }

  /// Returns the compacted revision, or −1 if there has been no compaction. A scheduled compaction
  /// counts even if it has not removed all old versions yet.
  public long compactedRevision() throws DamagedBackup {
    long compacted = -1;
    for (String name : List.of("scheduledCompactRev", "finishedCompactRev")) {
      byte[] revision = value(Bucket.META, name);
      if (revision.length > 0) {
        compacted = Math.max(compacted, StoredChange.revisionOf(revision).main());
      }
    }
    return compacted;
  }

  /// Returns the latest revision, which is 1 for an empty store.
  public long newestRevision() throws DamagedBackup {
    byte[] last = changes().lastKey();
    long newest = last.length == 0 ? 1 : StoredChange.revisionOf(last).main();
    return Math.max(newest, compactedRevision());
  }

  /// Returns the storage version, such as `3.7.0`; empty in files from old releases.
  String storageVersion() throws DamagedBackup {
    return new String(value(Bucket.META, "storageVersion"), StandardCharsets.ISO_8859_1);
  }

  /// Returns a non-zero fingerprint of the state restored from this file (decision 45). It excludes
  /// everything that etcdutl rewrites during a restore.
  ///
  /// @param compacted the compacted revision of the restored store
  public long fingerprint(long compacted) throws DamagedBackup {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(compacted).flip());
    for (Bucket bucket :
        List.of(Bucket.KEY, Bucket.LEASE, Bucket.AUTH, Bucket.AUTH_USERS, Bucket.AUTH_ROLES)) {
      crc.update(bucket.key());
      forEach(
          bucket,
          (key, value) -> {
            if (value.length > 0) { // etcdutl bumps the revision with an empty row
              crc.update(key);
              crc.update(value);
            }
          });
    }
    return (1L << Integer.SIZE) | crc.getValue();
  }

  /// Must be called after the last reader has finished.
  @Override
  public void close() throws IOException {
    database.channel().close();
  }
}
