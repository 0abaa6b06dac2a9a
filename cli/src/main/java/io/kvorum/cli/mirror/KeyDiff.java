package io.kvorum.cli.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Consumer;

/// Finds the keys whose value or lease differs between two clusters. It merges two sorted scans, so
/// it holds only one page of each in memory.
record KeyDiff(RangeScanner source, RangeScanner destination) {
  private static final Comparator<ByteString> KEY_ORDER =
      ByteString.unsignedLexicographicalComparator();

  /// A key's state in both clusters. At least one of the two is present.
  record KeyMismatch(Optional<KeyValue> source, Optional<KeyValue> destination) {
    ByteString key() {
      return source.or(() -> destination).orElseThrow().getKey();
    }
  }

  void forEach(Consumer<KeyMismatch> action) {
    while (source.peek().isPresent() || destination.peek().isPresent()) {
      int order = compareHeads();
      Optional<KeyValue> sourceKv = order <= 0 ? Optional.of(source.next()) : Optional.empty();
      Optional<KeyValue> destinationKv =
          order >= 0 ? Optional.of(destination.next()) : Optional.empty();
      if (order != 0 || !matches(sourceKv.orElseThrow(), destinationKv.orElseThrow())) {
        action.accept(new KeyMismatch(sourceKv, destinationKv));
      }
    }
  }

  /// Compares the next key of each scan. An exhausted scan sorts last.
  private int compareHeads() {
    Optional<KeyValue> sourceKv = source.peek();
    Optional<KeyValue> destinationKv = destination.peek();
    if (sourceKv.isEmpty()) {
      return 1;
    }
    return destinationKv.isEmpty()
        ? -1
        : KEY_ORDER.compare(sourceKv.get().getKey(), destinationKv.get().getKey());
  }

  private static boolean matches(KeyValue sourceKv, KeyValue destinationKv) {
    return sourceKv.getValue().equals(destinationKv.getValue())
        && sourceKv.getLease() == destinationKv.getLease();
  }
}
