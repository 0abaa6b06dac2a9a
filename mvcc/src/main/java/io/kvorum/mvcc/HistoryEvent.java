package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import java.util.function.Supplier;

/// A change in the history, whose values have not been loaded yet.
///
/// @param change loads them. It is valid only while the event is being visited
public record HistoryEvent(
    Revision position, ByteString key, Change.Kind kind, Supplier<Change> change) {
  /// Whether changes include the previous key-value.
  public enum PrevKvMode {
    INCLUDE,
    OMIT
  }
}
