package io.kvorum.cli.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Consumer;

/// Finds the keys that are not the same in two clusters. Both are read in the order of their keys,
/// so only one page of each is in memory.
record KeyDiff(RangeScanner there, RangeScanner here) {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /// A key with its pairs in both clusters. At least one has it.
  record Pair(Optional<KeyValue> there, Optional<KeyValue> here) {
    private boolean isSame() {
      return there.isPresent()
          && here.isPresent()
          && there.get().getValue().equals(here.get().getValue())
          && there.get().getLease() == here.get().getLease();
    }
  }

  void forEachDifference(Consumer<Pair> action) {
    while (there.first().isPresent() || here.first().isPresent()) {
      Pair next = next();
      if (!next.isSame()) {
        action.accept(next);
      }
    }
  }

  /// Takes the smallest key that is left.
  private Pair next() {
    Optional<KeyValue> original = there.first();
    Optional<KeyValue> copy = here.first();
    int order = order(original, copy);
    if (order <= 0) {
      there.take();
    }
    if (order >= 0) {
      here.take();
    }
    return new Pair(order <= 0 ? original : Optional.empty(), order >= 0 ? copy : Optional.empty());
  }

  private static int order(Optional<KeyValue> original, Optional<KeyValue> copy) {
    if (original.isEmpty()) {
      return 1;
    }
    return copy.isEmpty() ? -1 : ORDER.compare(original.get().getKey(), copy.get().getKey());
  }
}
