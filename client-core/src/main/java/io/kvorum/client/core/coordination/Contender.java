package io.kvorum.client.core.coordination;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Txn;
import io.kvorum.proto.mvcc.KeyValue;
import java.math.BigInteger;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// What a [Session] puts into a queue in order to acquire a lock, leadership, or semaphore permit.
///
/// @param name the name of the queue
/// @param keyParent the part of the key before the slash and the lease ID
/// @param permits the size of a semaphore, or empty for a lock or election
/// @param ignoresOtherKeys whether only keys that are named after their lease count as contenders.
///   In etcd, every key under the name does
public record Contender(
    ByteString name,
    ByteString keyParent,
    ByteString value,
    OptionalInt permits,
    boolean ignoresOtherKeys) {
  /// What follows the name in a contender's key; see [QueuedKey#keyForLease] and [Session#enqueue].
  private static final Pattern KEY = Pattern.compile("/(-?[0-9a-fA-F]{1,16})(-[0-9]+)?");

  private static final Pattern KEY_WITH_HOLDER = Pattern.compile("/[^/]*" + KEY.pattern());

  /// The fewest hexadecimal digits in a lease ID that a server has generated.
  private static final int MIN_GENERATED_DIGITS = 12;

  /// Contends for a lock or leadership. A lock is an election with an empty value.
  public static Contender exclusive(ByteString name, ByteString value) {
    return new Contender(name, name, value, OptionalInt.empty(), false);
  }

  /// Contends for a semaphore permit. The key's value is the number of permits, in decimal.
  public static Contender semaphore(ByteString name, int permits) {
    if (permits < 1) {
      throw new IllegalArgumentException("permits must be positive: " + permits);
    }
    ByteString value = ByteString.copyFromUtf8(Integer.toString(permits));
    return new Contender(name, name, value, OptionalInt.of(permits), true);
  }

  /// Includes a holder in the key, so that another process can find it; see [DurablePermit].
  public Contender heldBy(String holder) {
    if (holder.contains("/")) {
      throw new IllegalArgumentException("a holder must not contain a slash: " + holder);
    }
    return new Contender(
        name, name.concat(ByteString.copyFromUtf8("/" + holder)), value, permits, ignoresOtherKeys);
  }

  /// Returns a contender that does not wait for data that is stored under the queue's name.
  public Contender ignoringOtherKeys() {
    return new Contender(name, keyParent, value, permits, true);
  }

  /// Whether a key in the queue's range takes part in the queue. A write can change the result, so
  /// contenders watch for writes to the keys that they depend on.
  public boolean contendsWith(KeyValue stored) {
    if (!ignoresOtherKeys) {
      return true;
    }
    String suffix = stored.getKey().substring(name.size()).toStringUtf8();
    if (permits.isPresent() && KEY_WITH_HOLDER.matcher(suffix).matches()) {
      return true; // a durable permit has no lease
    }
    Matcher key = KEY.matcher(suffix);
    if (stored.getLease() == 0 || !key.matches()) {
      return false;
    }
    String id = key.group(1);
    // A leader that resumes an election in a new session moves its key to that session's lease.
    boolean mayHaveMoved = stored.getVersion() > 1 && id.length() >= MIN_GENERATED_DIGITS;
    return mayHaveMoved || new BigInteger(id, 16).longValue() == stored.getLease();
  }

  /// The number of keys at the front of the queue that are holders.
  int maxHolders() {
    return permits.orElse(1);
  }

  Txn enqueueTxn(ByteString key, long lease) {
    return permits.isPresent()
        ? QueuedKey.enqueueIfValuesMatchTxn(name, key, value, lease)
        : QueuedKey.enqueueAndCountTxn(name, key, value, lease);
  }
}
