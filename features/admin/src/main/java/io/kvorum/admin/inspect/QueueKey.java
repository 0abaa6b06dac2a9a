package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.mvcc.StoredVersion;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A stored key, read as a possible member of the queue of a lock, an election, or a semaphore.
///
/// The store does not record these as such, so they are recognized by the layout that the clients
/// use. `ID` is a session's lease in hexadecimal, followed by `-n` if the session has several keys
/// in one queue.
///
/// ```
/// key              lease  value    meaning
/// name/ID          ID     empty    holds or waits for a lock
/// name/ID          ID     any      leads or waits in an election
/// name/ID          ID     permits  holds or waits for a permit of a semaphore
/// name/holder/ID   ID     permits  waits for a durable permit
/// name/holder/ID   none   permits  is a durable permit
/// name/ID          none   empty    is an orphan, which never expires
/// ```
///
/// @param kv its value can be left out if it is too long to be a number of permits
record QueueKey(StoredKeyValue kv, boolean hasValue) {
  /// The size of a [Chunk]. Reading that many keys takes a few milliseconds.
  static final int CHUNK_KEYS = 4096;

  private static final int CHUNK_BYTES = 1 << 20;
  private static final int HEX_RADIX = 16;

  private static final Pattern ID = Pattern.compile("/(-?[0-9a-fA-F]{1,16})(?:-[0-9]{1,19})?\\z");
  private static final int MAX_ID_MATCH_BYTES = 38;

  /// A lease ID that a server has generated. Accepting fewer digits would mistake ordinary keys
  /// such as `jobs/42` for keys that have lost their lease.
  private static final Pattern GENERATED_ID = Pattern.compile("-?[1-9a-f][0-9a-f]{11,15}");

  private static final Pattern PERMITS = Pattern.compile("[1-9][0-9]*");
  private static final int MAX_PERMITS_DIGITS = 10;

  /// The first live keys of a range, in key order.
  record Chunk(List<QueueKey> keys, boolean isLast) {}

  static Chunk read(ReadTxn txn, KeyRange range) {
    return read(txn, range, CHUNK_KEYS);
  }

  static Chunk read(ReadTxn txn, KeyRange range, int maxKeys) {
    RangeCursor cursor = txn.at(0).cursor(RangeQuery.all(range));
    List<QueueKey> keys =
        cursor.nextPreview(maxKeys, CHUNK_BYTES).stream()
            .map(it -> new QueueKey(it.kv(), it.omittedBytes() > 0 || !it.kv().value().isEmpty()))
            .toList();
    return new Chunk(keys, cursor.isExhausted());
  }

  static QueueKey of(StoredKeyValue kv) {
    return new QueueKey(kv, !kv.value().isEmpty());
  }

  static QueueKey of(StoredVersion put) {
    return new QueueKey(
        put.valueSize() <= MAX_PERMITS_DIGITS ? put.load() : put.metadata(), put.valueSize() > 0);
  }

  /// Returns whether a key ends with the ID of this lease.
  static boolean isNamedAfter(ByteString key, long lease) {
    return lease != 0
        && id(key).filter(id -> new BigInteger(id, HEX_RADIX).longValue() == lease).isPresent();
  }

  private static Optional<String> id(ByteString key) {
    ByteString end = key.substring(Math.max(0, key.size() - MAX_ID_MATCH_BYTES));
    Matcher id = ID.matcher(end.toString(StandardCharsets.ISO_8859_1));
    return id.find() ? Optional.of(id.group(1)) : Optional.empty();
  }

  ByteString key() {
    return kv.key();
  }

  /// Returns the key up to and including its last slash. Empty if it has none.
  ByteString parent() {
    return throughLastSlash(key());
  }

  ByteString grandparent() {
    return parentOf(parent());
  }

  /// Returns `a/` for `a/b/`, and an empty string for `a/`.
  static ByteString parentOf(ByteString directory) {
    return throughLastSlash(directory.substring(0, Math.max(0, directory.size() - 1)));
  }

  private static ByteString throughLastSlash(ByteString key) {
    int size = key.size();
    while (size > 0 && key.byteAt(size - 1) != '/') {
      size--;
    }
    return key.substring(0, size);
  }

  /// Returns the value as a number of permits, or empty if it cannot be one.
  OptionalInt permits() {
    if (kv.value().size() > MAX_PERMITS_DIGITS) {
      return OptionalInt.empty();
    }
    String value = kv.value().toString(StandardCharsets.ISO_8859_1);
    return PERMITS.matcher(value).matches() && Long.parseLong(value) <= Integer.MAX_VALUE
        ? OptionalInt.of(Integer.parseInt(value))
        : OptionalInt.empty();
  }

  /// Returns whether a session holds or waits with this key. A leader that resumes an election in a
  /// new session moves its key to that session's lease, so the key's name no longer matches.
  boolean belongsToSession() {
    return isNamedAfter(key(), kv.lease()) || (kv.lease() != 0 && isUpdated() && hasGeneratedId());
  }

  /// Returns the size of the semaphore for which a session has created this key, or empty if the
  /// key is certainly not a semaphore's. Only the leader of an election updates a key with a lease.
  OptionalInt sessionPermits() {
    return belongsToSession() && !isUpdated() ? permits() : OptionalInt.empty();
  }

  /// Returns whether the clients of the semaphore `queue` count this key as a named holder's.
  boolean hasHolderIn(ByteString queue, OptionalInt permits) {
    return permits.isPresent()
        && permits().equals(permits)
        && grandparent().equals(queue)
        && id(key()).isPresent();
  }

  boolean isOrphan() {
    return kv.lease() == 0 && !hasValue && hasGeneratedId();
  }

  /// Returns whether the key has the name and the value of a durable permit. That is enough
  /// evidence only if a session waits behind it.
  boolean resemblesDurablePermit() {
    return kv.lease() == 0 && permits().isPresent() && hasGeneratedId() && !grandparent().isEmpty();
  }

  /// Returns whether the key also has the version of a durable permit, which is created with a
  /// lease and then detached from it.
  boolean isDurablePermit() {
    return isUpdated() && resemblesDurablePermit();
  }

  private boolean isUpdated() {
    return kv.version() > 1;
  }

  private boolean hasGeneratedId() {
    return id(key()).filter(GENERATED_ID.asMatchPredicate()).isPresent();
  }
}
