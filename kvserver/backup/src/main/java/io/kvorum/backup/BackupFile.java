package io.kvorum.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.common.Digests;
import io.kvorum.common.Threads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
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
/// The contents are untrusted: for any input, a read either succeeds or throws
/// [CorruptBackupException].
public final class BackupFile implements AutoCloseable {
  /// A row of the `meta` bucket that etcd ignores.
  static final String INCARNATION_KEY = "kvorumIncarnation";

  private static final ByteString ZSTD_MAGIC = ByteString.fromHex("28b52ffd");
  private static final ByteString AGE_MAGIC = ByteString.copyFromUtf8("age-encryption.org/");

  private static final int DIGEST_BYTES = 32;
  private static final int SECTOR_BYTES = 512; // the size without the digest is a multiple of this
  private static final int CHUNK_BYTES = 256 << 10;
  private static final long ASYNC_DIGEST_THRESHOLD_BYTES =
      16 << 20; // smaller files are checked on the calling thread

  private final CompletableFuture<Void> digest;
  private final BoltFile database;
  private final SequencedMap<String, byte[]> buckets = new LinkedHashMap<>();

  private BackupFile(CompletableFuture<Void> digest, BoltFile database)
      throws CorruptBackupException {
    this.digest = digest;
    this.database = database;
    BoltCursor names = BoltCursor.forRoot(database);
    while (names.next()) {
      String name = new String(names.key(), StandardCharsets.ISO_8859_1);
      if (!names.isBucket()) {
        throw new CorruptBackupException("expected a bucket but found a value");
      }
      buckets.put(name, names.value());
    }
    if (!buckets.containsKey(bucketName(Bucket.KEY))
        || !buckets.containsKey(bucketName(Bucket.META))) {
      throw new CorruptBackupException(
          "the file is a bbolt database, but not an etcd or Kvorum backup");
    }
  }

  /// Opens a backup and starts verifying its digest according to `policy`. [#awaitDigestCheck]
  /// waits for the result.
  ///
  /// @throws CorruptBackupException if the file is unusable; digest errors use etcd's messages
  public static BackupFile open(Path path, DigestPolicy policy) throws IOException {
    FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
    CompletableFuture<Void> digest = CompletableFuture.completedFuture(null);
    try {
      rejectIfPacked(file);
      boolean hasDigest = file.size() % SECTOR_BYTES == DIGEST_BYTES;
      long bytes = hasDigest ? file.size() - DIGEST_BYTES : file.size();
      if (!hasDigest && policy == DigestPolicy.REQUIRED) {
        throw new CorruptBackupException("snapshot missing hash but --skip-hash-check=false");
      }
      if (hasDigest && policy != DigestPolicy.IGNORED) {
        digest = checkDigest(path, bytes);
        if (digest.isDone()) {
          join(digest);
        }
      }
      return new BackupFile(digest, BoltFile.open(file, bytes));
    } catch (Throwable failure) {
      file.close();
      join(digest); // a digest mismatch would be the root cause
      throw failure;
    }
  }

  /// Recognizes a base that was copied from an archive, which would otherwise be called corrupt.
  private static void rejectIfPacked(FileChannel file) throws IOException {
    ByteBuffer head = ByteBuffer.allocate((int) Math.min(file.size(), AGE_MAGIC.size()));
    readFully(file, head, 0);
    ByteString start = ByteString.copyFrom(head);
    if (start.startsWith(ZSTD_MAGIC)) {
      throw new CorruptBackupException(
          "the file is compressed; pass it through `zstd --decompress` first");
    }
    if (start.startsWith(AGE_MAGIC)) {
      throw new CorruptBackupException(
          "the file is encrypted; pass it through `age --decrypt` first");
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
        bytes < ASYNC_DIGEST_THRESHOLD_BYTES
            ? Runnable::run
            : Threads.threadPerTask("check-digest"));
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
  /// @throws CorruptBackupException if the digest does not match
  public void awaitDigestCheck() throws IOException {
    join(digest);
  }

  private static void checkDigest(FileChannel file, long bytes) throws IOException {
    MessageDigest digest = Digests.sha256();
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    for (long position = 0; position < bytes; position += chunk.limit()) {
      readFully(file, chunk.clear().limit((int) Math.min(CHUNK_BYTES, bytes - position)), position);
      digest.update(chunk);
    }
    readFully(file, chunk.clear().limit(DIGEST_BYTES), bytes);
    byte[] expected = Arrays.copyOf(chunk.array(), DIGEST_BYTES);
    byte[] actual = digest.digest();
    if (!MessageDigest.isEqual(expected, actual)) {
      throw new CorruptBackupException(
          "expected sha256 " + formatAsGoSlice(expected) + ", got " + formatAsGoSlice(actual));
    }
  }

  /// Fills the buffer from the given file position and flips it.
  private static void readFully(FileChannel file, ByteBuffer chunk, long position)
      throws IOException {
    while (chunk.hasRemaining()) {
      if (file.read(chunk, position + chunk.position()) < 0) {
        throw new CorruptBackupException("the file was truncated while being read");
      }
    }
    chunk.flip();
  }

  /// Formats bytes as a Go slice, such as `[7 0 255]`.
  private static String formatAsGoSlice(byte[] bytes) {
    List<String> numbers = new ArrayList<>();
    for (byte b : bytes) {
      numbers.add(Integer.toString(Byte.toUnsignedInt(b)));
    }
    return "[" + String.join(" ", numbers) + "]";
  }

  /// Returns a bucket's name as it appears in [#buckets].
  static String bucketName(Bucket bucket) {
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
  BoltCursor changes() throws CorruptBackupException {
    return rows(bucketName(Bucket.KEY));
  }

  /// Returns a cursor over an existing bucket.
  BoltCursor rows(String bucket) throws CorruptBackupException {
    byte[] bucketHeader = buckets.get(bucket);
    if (bucketHeader == null) {
      throw new CorruptBackupException("missing bucket " + bucket);
    }
    BoltCursor rows = BoltCursor.forBucket(database, bucketHeader);
    if (bucket.equals(bucketName(Bucket.KEY))) {
      rows.renumberRepeatedRevisions(compactedRevision());
    }
    return rows;
  }

  /// Receives the rows of a bucket.
  @FunctionalInterface
  interface RowConsumer {
    void accept(byte[] key, byte[] value) throws CorruptBackupException;
  }

  /// Iterates over a bucket. Old releases do not write all buckets, so a missing one is treated as
  /// empty.
  void forEach(Bucket bucket, RowConsumer consumer) throws CorruptBackupException {
    if (buckets.containsKey(bucketName(bucket))) {
      BoltCursor rows = rows(bucketName(bucket));
      while (rows.next()) {
        consumer.accept(rows.key(), rows.value());
      }
    }
  }

  /// Returns the value of the named key, or an empty array if it is absent.
  byte[] value(Bucket bucket, String name) throws CorruptBackupException {
    byte[] targetKey = name.getBytes(StandardCharsets.US_ASCII);
    byte[][] actual = {{}};
    forEach(
        bucket,
        (key, value) -> {
          if (Arrays.equals(key, targetKey)) {
            actual[0] = value;
          }
        });
    return actual[0];
  }

  /// Parses a message that aliases `bytes`.
  static <T> T parse(byte[] bytes, Parser<T> parser) throws CorruptBackupException {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
    in.enableAliasing(true);
    try {
      T message = parser.parseFrom(in);
      in.checkLastTagWas(0);
      return message;
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptBackupException("cannot decode record: " + e.getMessage());
    }
  }

  /// Returns the compacted revision, or −1 if there has been no compaction. A scheduled compaction
  /// counts even if it has not removed all old versions yet.
  public long compactedRevision() throws CorruptBackupException {
    long compacted = -1;
    for (String name : List.of("scheduledCompactRev", "finishedCompactRev")) {
      byte[] revision = value(Bucket.META, name);
      if (revision.length > 0) {
        compacted = Math.max(compacted, StoredChange.decodeRevision(revision).main());
      }
    }
    return compacted;
  }

  /// Returns the latest revision, which is 1 for an empty store.
  public long latestRevision() throws CorruptBackupException {
    byte[] last = changes().lastKey();
    long latest = last.length == 0 ? 1 : StoredChange.decodeRevision(last).main();
    return Math.max(latest, compactedRevision());
  }

  /// Returns the storage version, such as `3.7.0`; empty in files from old releases.
  String storageVersion() throws CorruptBackupException {
    return new String(value(Bucket.META, "storageVersion"), StandardCharsets.ISO_8859_1);
  }

  /// Returns the ID of the incarnation that wrote the file, or an empty string if it names none.
  public String incarnation() throws CorruptBackupException {
    return new String(value(Bucket.META, INCARNATION_KEY), StandardCharsets.ISO_8859_1);
  }

  /// Returns a non-zero fingerprint of the state restored from this file (decision 18). It excludes
  /// everything that etcdutl rewrites during a restore.
  ///
  /// @param compacted the compacted revision of the restored store
  /// @param lastRevision the last revision that was restored
  public long fingerprint(long compacted, long lastRevision) throws CorruptBackupException {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(compacted).flip());
    if (lastRevision < latestRevision()) { // otherwise, it depends on who applied a bump
      crc.update(ByteBuffer.allocate(Long.BYTES).putLong(lastRevision).flip());
    }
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
