package io.kvorum.server.service.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.watch.WatchSink.Batch;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.MemoryBudget.Reservation;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.TreeMap;

/// Lets the slow readers of the same events share one encoded copy (decision 13).
///
/// If a thousand watchers are sent a value of 1 MB over a narrow link, all of them have it in
/// flight for a long time. With a copy each, that would take a gigabyte, or they would have to take
/// turns. With a shared one, it takes 1 MB.
///
/// The copy is charged to its first reader, and to the next one when that has finished.
/// Thread-safe.
final class SharedEvents {
  private static final Comparator<Key> ORDER =
      Comparator.comparingLong(Key::lastRevision).thenComparingLong(Key::bytes);

  @GuardedBy("this")
  private final Map<Key, Copy> copies = new TreeMap<>(ORDER);

  /// Different events rarely have the same key, but a client can arrange that.
  private record Key(long lastRevision, long bytes) {
    static Key of(Batch batch) {
      return new Key(batch.lastRevision(), batch.bytes());
    }
  }

  /// @param readers guarded by the lock
  @SuppressWarnings("ArrayRecordComponent") // equal only to itself, which is intended
  private record Copy(Key key, byte[] bytes, Reservation memory, SequencedSet<Reader> readers) {}

  /// Adds a reader to the copy of these events, if there is one.
  ///
  /// @param onPreempted must end the call, and must not block
  Optional<Reader> tryJoin(Batch batch, CallAccount call, Runnable onPreempted) {
    Copy copy;
    synchronized (this) {
      copy = copies.get(Key.of(batch));
    }
    if (copy == null || !WatchFrame.isEncodingOf(copy.bytes(), batch)) {
      return Optional.empty();
    }
    synchronized (this) {
      return copy.equals(copies.get(copy.key()))
          ? Optional.of(new Reader(copy, call, onPreempted))
          : Optional.empty();
    }
  }

  /// Encodes the events, and returns their first reader.
  ///
  /// @param memory granted for the copy, which takes it over
  Reader create(Batch batch, Reservation memory, CallAccount call, Runnable onPreempted) {
    byte[] bytes = WatchFrame.encode(batch.events(), batch.withPrevKv());
    Copy copy = new Copy(Key.of(batch), bytes, memory, new LinkedHashSet<>());
    synchronized (this) {
      Reader first = new Reader(copy, call, onPreempted);
      if (memory.transferTo(call, () -> preempt(copy))) {
        copies.put(copy.key(), copy);
      } else {
        onPreempted.run();
      }
      return first;
    }
  }

  private void preempt(Copy copy) {
    List<Reader> readers;
    synchronized (this) {
      unlist(copy);
      readers = List.copyOf(copy.readers());
    }
    readers.forEach(reader -> reader.onPreempted.run());
  }

  @GuardedBy("this")
  private void unlist(Copy copy) {
    copies.remove(copy.key(), copy);
  }

  /// Returns whether the reader was the last.
  private synchronized boolean remove(Reader reader) {
    Copy copy = reader.copy;
    boolean wasCharged = copy.readers().getFirst() == reader;
    copy.readers().remove(reader);
    if (copy.readers().isEmpty()) {
      unlist(copy);
    } else if (wasCharged) {
      var unused = copy.memory().transferTo(copy.readers().getFirst().call, () -> preempt(copy));
    }
    return copy.readers().isEmpty();
  }

  /// One call's use of a copy.
  final class Reader {
    private final Copy copy;
    private final CallAccount call;
    private final Runnable onPreempted;

    private Reader(Copy copy, CallAccount call, Runnable onPreempted) {
      this.copy = copy;
      this.call = call;
      this.onPreempted = onPreempted;
      copy.readers().add(this);
      call.pin();
    }

    /// Returns the events in wire format.
    ByteString bytes() {
      return UnsafeByteOperations.unsafeWrap(copy.bytes());
    }

    /// Must be called exactly once.
    void close() {
      call.unpin();
      if (remove(this)) {
        copy.memory().release();
      }
    }
  }
}
