package io.kvorum.server.service.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.kvorum.mvcc.watch.WatchSink.Batch;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.Reservation;
import io.kvorum.server.response.NetworkBuffers;
import io.netty.buffer.ByteBuf;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.TreeMap;

/// Lets the watchers of the same large events share one encoded copy (decision 13).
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

  private static final class Copy {
    final Key key;
    final ByteBuf bytes;
    final Reservation memory;
    final SequencedSet<Reader> readers = new LinkedHashSet<>(); // guarded by the lock

    Copy(Key key, ByteBuf bytes, Reservation memory) {
      this.key = key;
      this.bytes = bytes;
      this.memory = memory;
    }
  }

  /// Adds a reader to the copy of these events, if there is one.
  ///
  /// @param onPreempted must end the call, and must not block
  Optional<Reader> tryJoin(Batch batch, CallAccount call, Runnable onPreempted) {
    Reader reader;
    synchronized (this) {
      Copy copy = copies.get(Key.of(batch));
      if (copy == null) {
        return Optional.empty();
      }
      reader = new Reader(copy, call, onPreempted);
    }
    if (NetworkBuffers.isEncodingOf(reader.bytes(), toFrame(batch)::writeEvents)) {
      return Optional.of(reader);
    }
    reader.close();
    return Optional.empty();
  }

  private static WatchFrame toFrame(Batch batch) {
    return new WatchFrame(ByteString.EMPTY, batch.events(), batch.withPrevKv());
  }

  /// Encodes the events, and returns their first reader.
  ///
  /// @param memory granted for the copy, which takes it over
  Reader create(Batch batch, Reservation memory, CallAccount call, Runnable onPreempted) {
    ByteBuf bytes =
        NetworkBuffers.encodeToShare(Math.toIntExact(batch.bytes()), toFrame(batch)::writeEvents);
    Copy copy = new Copy(Key.of(batch), bytes, memory);
    synchronized (this) {
      Reader first = new Reader(copy, call, onPreempted);
      if (memory.transferTo(call, () -> preempt(copy))) {
        copies.put(copy.key, copy);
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
      readers = List.copyOf(copy.readers);
    }
    readers.forEach(reader -> reader.onPreempted.run());
  }

  @GuardedBy("this")
  private void unlist(Copy copy) {
    copies.remove(copy.key, copy);
  }

  /// Returns whether the reader was the last.
  private synchronized boolean remove(Reader reader) {
    Copy copy = reader.copy;
    boolean wasCharged = copy.readers.getFirst() == reader;
    copy.readers.remove(reader);
    if (copy.readers.isEmpty()) {
      unlist(copy);
    } else if (wasCharged) {
      var unused = copy.memory.transferTo(copy.readers.getFirst().call, () -> preempt(copy));
    }
    return copy.readers.isEmpty();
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
      copy.readers.add(this);
      call.pin();
    }

    /// Returns the events in wire format. The caller must not move the buffer's indexes.
    ByteBuf bytes() {
      return copy.bytes;
    }

    /// Must be called exactly once.
    void close() {
      call.unpin();
      if (remove(this)) {
        copy.bytes.release();
        copy.memory.release();
      }
    }
  }
}
