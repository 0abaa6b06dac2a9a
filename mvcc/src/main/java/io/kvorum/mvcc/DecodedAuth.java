package io.kvorum.mvcc;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.AuthTable;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateView;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A lazily decoded copy of the auth records. States with the same records share one instance, so
/// the records are decoded only once.
///
/// Thread-safe. Concurrent callers may decode the records more than once, but get equal values.
final class DecodedAuth {
  private volatile @Nullable Object value; // lazily initialized

  /// Creates an instance that decodes on first use.
  DecodedAuth() {}

  /// Creates an instance from already decoded records.
  DecodedAuth(Object value) {
    this.value = value;
  }

  /// Returns the decoded records, reading them from `view` on first use. `view` must contain the
  /// same records.
  @SuppressWarnings("unchecked") // every caller passes the same decoder
  <T> T get(Function<NavigableMap<ByteString, ByteString>, T> decoder, StateView view) {
    Object decoded = value;
    if (decoded == null) {
      decoded = decoder.apply(readRecords(view));
      value = decoded;
    }
    return (T) decoded;
  }

  /// Returns whether [#get] can return without reading the records.
  boolean isDecoded() {
    return value != null;
  }

  static NavigableMap<ByteString, ByteString> readRecords(StateView view) {
    NavigableMap<ByteString, ByteString> records = new TreeMap<>(KEY_ORDER);
    try (RowCursor rows = AuthTable.scan(view)) {
      while (rows.isValid()) {
        records.put(
            UnsafeByteOperations.unsafeWrap(rows.key()),
            UnsafeByteOperations.unsafeWrap(rows.value()));
        rows.next();
      }
    }
    return Collections.unmodifiableNavigableMap(records);
  }
}
