package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.BlockCounts;
import io.kvorum.mvcc.rocks.PinnedView;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StateView;
import java.util.NavigableMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/// A reference-counted snapshot of a published state. It is otherwise immutable. Releasing the last
/// reference closes the underlying view.
final class Pin {
  private final StateRecord state;
  private final PinnedView view;
  private final BlockCounts counts;
  private final RecentRecords recent;
  private final DecodedAuth auth;
  private final AtomicInteger users = new AtomicInteger(1);

  Pin(
      StateRecord state,
      PinnedView view,
      BlockCounts counts,
      RecentRecords recent,
      DecodedAuth auth) {
    this.state = state;
    this.view = view;
    this.counts = counts;
    this.recent = recent;
    this.auth = auth;
  }

  /// Increments the reference count. Returns false if it has already dropped to zero, in which case
  /// the caller must retry with a newer state.
  boolean retain() {
    int current = users.get();
    while (current > 0) {
      if (users.compareAndSet(current, current + 1)) {
        return true;
      }
      current = users.get();
    }
    return false;
  }

  void release() {
    if (users.decrementAndGet() == 0) {
      view.close();
    }
  }

  StateRecord state() {
    return state;
  }

  PinnedView view() {
    return view;
  }

  /// Returns the database that holds this state.
  StateDb database() {
    return view.database();
  }

  DecodedAuth auth() {
    return auth;
  }

  <T> T auth(Function<NavigableMap<ByteString, ByteString>, T> decoder) {
    return auth.get(decoder, view);
  }

  HeadKeys headKeys(Caching caching) {
    return switch (caching) {
      case KEPT -> headKeys(view);
      case PASSED -> headKeys(view.once());
    };
  }

  HeadKeys headKeys(StateView rows) {
    return new HeadKeys(rows, counts, recent, state.head());
  }

  PastKeys pastKeys(Revision end, Caching caching) {
    return pastKeys(end, headKeys(caching));
  }

  PastKeys pastKeys(Revision end, HeadKeys head) {
    return new PastKeys(head, end, Revision.endOf(state.head()), state.newestDelete());
  }
}
