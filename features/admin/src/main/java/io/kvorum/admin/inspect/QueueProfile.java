package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import java.util.OptionalInt;

/// What the keys under one prefix reveal about the kind of their queue, in constant memory.
final class QueueProfile {
  private final ByteString prefix;
  private long sessionKeys;
  private boolean hasValues;
  private OptionalInt sessionPermits = OptionalInt.empty(); // if all session keys agree on them
  private long durableKeys;
  private OptionalInt durablePermits = OptionalInt.empty(); // according to the first such key

  private OptionalInt firstPermits = OptionalInt.empty();
  private boolean isUniform = true;

  QueueProfile(ByteString prefix) {
    this.prefix = prefix;
  }

  void add(QueueKey key) {
    boolean isSessionKey = key.parent().equals(prefix) && key.belongsToSession();
    if (isSessionKey) {
      boolean agrees = sessionKeys == 0 || sessionPermits.equals(key.sessionPermits());
      sessionPermits = agrees ? key.sessionPermits() : OptionalInt.empty();
      hasValues |= key.hasValue();
      sessionKeys++;
    } else if (key.resemblesDurablePermit() && key.grandparent().equals(prefix)) {
      durablePermits = durableKeys == 0 ? key.permits() : durablePermits;
      durableKeys++;
    }
    firstPermits = firstPermits.isPresent() ? firstPermits : key.permits();
    isUniform &=
        key.hasHolderIn(prefix, firstPermits)
            || (isSessionKey && firstPermits.isPresent() && key.permits().equals(firstPermits));
  }

  /// Returns the number of permits, or empty if nothing suggests that the queue is a semaphore.
  /// Keys that wait for a durable permit do not, because each looks like a semaphore of its own.
  OptionalInt permits() {
    return sessionKeys > 0 ? sessionPermits : durablePermits;
  }

  /// Returns whether any session's key has a value, which those of a lock do not.
  boolean hasValues() {
    return hasValues;
  }

  /// Returns whether there are durable permits, and the keys are exactly what a semaphore's clients
  /// would have left. They join a queue only if all of its values are the same, and detach no more
  /// keys than there are permits. This rules out most data that resembles permits, like counters.
  boolean hasDurablePermits() {
    return isUniform && durableKeys > 0 && durableKeys <= durablePermits.orElseThrow();
  }
}
