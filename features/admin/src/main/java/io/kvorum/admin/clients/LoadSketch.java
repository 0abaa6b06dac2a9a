package io.kvorum.admin.clients;

import io.kvorum.server.admission.LoadCounter;
import io.kvorum.server.admission.LoadCounter.MessageKind;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/// Tracks the load of the busiest clients or prefixes in bounded memory (Misra and Gries, "Finding
/// Repeated Elements", 1982).
///
/// Clients can produce any number of distinct keys, so the sketch cannot have a counter for each.
/// It has a fixed number of slots instead, each with a frequency that the key's messages increment.
/// If a message has a new key and no slot is free, the sketch drops the message, decrements every
/// frequency, and frees the slots that reach zero. Rare keys thus cancel each other out, and
/// frequent ones stay. For example, with two slots:
///
/// ```
/// message   frequencies afterward
/// A A A     A=3
/// B         A=3 B=1
/// C         A=2        no slot is free: C is dropped, and B is evicted
/// A         A=3        the load of A has all four of its messages
/// ```
///
/// The frequency only decides which keys stay. The load that is reported for a key covers its
/// messages since it last entered the sketch, so it is never overstated. Each round of decrements
/// cancels `capacity + 1` messages, so of `n` messages in total, a key's load misses at most `n /
/// (capacity + 1)`. It misses none as long as all keys fit.
///
/// Not thread-safe.
///
/// @param <K> what the load is grouped by
final class LoadSketch<K> {
  private final int capacity;

  @SuppressWarnings("HashCollisions") // bounded by the capacity
  private final Map<K, Slot> slots = new HashMap<>();

  private static final class Slot {
    final LoadCounter load = new LoadCounter();
    long frequency;
  }

  LoadSketch(int capacity) {
    this.capacity = capacity;
  }

  /// Counts one message. This takes amortized constant time, because each decrement undoes an
  /// earlier increment.
  void add(K key, MessageKind kind, long bytes) {
    Slot slot = slots.get(key);
    if (slot == null) {
      if (slots.size() == capacity) {
        slots.values().removeIf(other -> --other.frequency == 0);
        return;
      }
      slot = new Slot();
      slots.put(key, slot);
    }
    slot.frequency++;
    slot.load.add(kind, bytes);
  }

  void forEach(BiConsumer<K, LoadCounter> action) {
    slots.forEach((key, slot) -> action.accept(key, slot.load));
  }
}
