package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.ReadTxn;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/// Decides which queue a key is in, for a scan that meets many keys. Not thread-safe.
///
/// The key `a/b/ID` with the value 2 either contends for the semaphore `a/b`, or waits for a
/// durable permit of `a` in the name of `b`. It waits for `a` if that is visibly a semaphore with 2
/// permits, since the name of one semaphore must not extend that of another.
///
/// Only the first [chunk][QueueKey.Chunk] of `a/` is read, because that can just as well be a
/// directory with a million keys. The result is cached, and all reads count toward a budget, after
/// which the scan should end its step.
final class QueueResolver {
  /// A lookup or a seek costs about as much as reading this many consecutive keys.
  private static final int SEEK_COST_KEYS = 4;

  private static final int ENTRY_OVERHEAD_BYTES = 256;

  /// The cache is cleared when it exceeds this size.
  private static final int MAX_CACHE_BYTES = 64 << 10;

  private final Map<ByteString, QueueProfile> profiles =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  private long cacheBytes;
  private long keysRead;

  void beginStep() {
    keysRead = 0;
  }

  boolean hasBudget() {
    return keysRead < QueueKey.CHUNK_KEYS;
  }

  long retainedBytes() {
    return cacheBytes;
  }

  Optional<QueueKey> lookUp(ReadTxn txn, ByteString key) {
    keysRead += SEEK_COST_KEYS;
    return txn.versions().chain(key).current().map(QueueKey::of);
  }

  /// Returns the first chunk of the keys with a prefix.
  List<QueueKey> read(ReadTxn txn, ByteString prefix) {
    List<QueueKey> keys = QueueKey.read(txn, KeyRange.prefix(prefix)).keys();
    keysRead += SEEK_COST_KEYS + keys.size();
    return keys;
  }

  /// Returns the profile of the first chunk of the keys with a prefix.
  QueueProfile profile(ReadTxn txn, ByteString prefix) {
    QueueProfile profile = profiles.get(prefix);
    if (profile == null) {
      if (cacheBytes > MAX_CACHE_BYTES) {
        profiles.clear();
        cacheBytes = 0;
      }
      ByteString copy = ByteString.copyFrom(prefix.asReadOnlyByteBuffer()); // not the whole key
      profile = new QueueProfile(copy);
      read(txn, copy).forEach(profile::add);
      profiles.put(copy, profile);
      cacheBytes += copy.size() + ENTRY_OVERHEAD_BYTES;
    }
    return profile;
  }

  /// Returns the prefix of a key's queue. Keys that the caller may not read have no effect on it.
  ByteString queueOf(StoreScan.View view, QueueKey key) {
    OptionalInt permits = key.isDurablePermit() ? key.permits() : key.sessionPermits();
    ByteString outer = key.grandparent();
    boolean hasHolder =
        permits.isPresent()
            && !outer.isEmpty()
            && view.isReadable(KeyRange.prefix(outer))
            && profile(view.txn(), outer).permits().equals(permits);
    return hasHolder ? outer : key.parent();
  }
}
