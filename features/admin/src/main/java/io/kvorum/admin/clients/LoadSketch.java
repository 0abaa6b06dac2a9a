package io.kvorum.admin.clients;

import io.kvorum.server.pipeline.admission.LoadCounter;
import io.kvorum.server.pipeline.admission.LoadCounter.MessageKind;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/// Tracks the load of the most frequent keys in bounded memory (Misra and Gries, "Finding Repeated
/// Elements", 1982).
///
/// A key's load covers the messages since it last entered the sketch, so it is never overstated. Of
/// `n` messages in total, it misses at most `n / (capacity + 1)`, and none as long as all keys fit.
///
/// Not thread-safe.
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

  /// Takes amortized constant time, because each decrement undoes an earlier increment.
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
