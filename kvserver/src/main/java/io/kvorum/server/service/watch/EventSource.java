package io.kvorum.server.service.watch;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.watch.EncodedEvent;
import io.kvorum.mvcc.watch.EventCursor;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.server.pipeline.ReadTask;
import io.kvorum.server.response.Encoder;
import io.kvorum.server.response.Interruption;
import io.kvorum.server.response.Piece;
import io.kvorum.server.response.ResponseSource;
import io.kvorum.server.response.SharedCopy;
import io.kvorum.server.service.watch.WatchResponseEncoder.Position;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;

/// Produces the response with a large batch of one watcher's events, or its fragments, from an
/// [EventCursor] (decision 13). A piece has as much as there is room for, and can end at any byte.
///
/// ```
/// one response    total length │ head │ events │ events │ …
/// or fragments    length │ head │ events │ …    length │ head │ events │ …
/// ```
///
/// The length is sent first, so the events must still have the same size when they are read again.
/// If the store has dropped them or their previous values by then, the call ends, and the client
/// resumes its watch.
///
/// Its steps run on different threads, but never overlap.
final class EventSource implements ResponseSource {
  /// Enough to hide the cost of a step, and to read the largest value only once.
  private static final int MAX_READ_BYTES = 2 << 20;

  /// An event in the ring with at least this size is sent from a [SharedCopy].
  private static final int MIN_SHARED_BYTES = 64 << 10;

  /// More than the prefix and the head of a response take.
  private static final int HEAD_BYTES = 512;

  private final WatchMessage.ChunkedEvents message;
  private final EventCursor cursor;
  private final WatchResponseEncoder encoder;
  private final SharedCopy shared;
  private final Context call;
  private final Executor pool;

  // What has not been sent completely: of the whole message, and of the response that has begun.
  private long unsentEvents;
  private long unsentBytes;
  private long responseEvents;
  private long responseBytes;

  /// How much of the first of those events has been sent.
  private long eventOffset;

  /// @param pool reads the history
  EventSource(
      WatchMessage.ChunkedEvents message,
      WatchResponseEncoder encoder,
      SharedCopy shared,
      Context call,
      Executor pool) {
    this.message = message;
    this.cursor = message.events();
    this.encoder = encoder;
    this.shared = shared;
    this.call = call;
    this.pool = pool;
    this.unsentEvents = cursor.count();
    this.unsentBytes = cursor.serializedSize();
  }

  @Override
  public CompletableFuture<Boolean> read(Piece piece) {
    if (cursor.isInMemory()) {
      return CompletableFuture.completedFuture(
          fill(piece, unsentBytes, cursor::peekInMemory, cursor.isInRing()));
    }
    LongFunction<List<EncodedEvent>> history =
        bytes -> cursor.peekInHistory(bytes).orElseThrow(EventSource::dropped);
    return ReadTask.submit(
        call, pool, () -> fill(piece, Math.min(unsentBytes, MAX_READ_BYTES), history, false));
  }

  /// Returns whether more pieces follow.
  private boolean fill(
      Piece piece, long wantedBytes, LongFunction<List<EncodedEvent>> reader, boolean isInRing) {
    long room = piece.room(HEAD_BYTES + wantedBytes);
    boolean beginsFragment = responseEvents == 0 && message.recipient().allowFragments();
    List<EncodedEvent> events =
        reader.apply(beginsFragment ? encoder.fragmentBytes() : eventOffset + room);
    if (responseEvents == 0 && !events.isEmpty()) {
      beginResponse(piece, events);
    }
    Optional<Piece.Ahead> copy =
        isInRing && !events.isEmpty() ? share(piece, events.getFirst()) : Optional.empty();
    long eventRoom =
        copy.isPresent()
            ? events.getFirst().elementSize(message.recipient().withPrevKv())
            : room - HEAD_BYTES;
    cursor.advance(append(piece, events, eventRoom, copy));
    return unsentEvents > 0;
  }

  /// Returns the whole encoded event, if it is large, has not been begun, and can be shared.
  private Optional<Piece.Ahead> share(Piece piece, EncodedEvent event) {
    boolean withPrevKv = message.recipient().withPrevKv();
    int size = event.elementSize(withPrevKv);
    if (size < MIN_SHARED_BYTES || eventOffset > 0) {
      return Optional.empty();
    }
    return shared.encodeAhead(
        piece, event, size, out -> WatchFrame.writeEvents(List.of(event), withPrevKv, out));
  }

  private void beginResponse(Piece piece, List<EncodedEvent> events) {
    WatchFrame response;
    if (message.recipient().allowFragments()) {
      Position position = events.size() < unsentEvents ? Position.MORE_FOLLOWS : Position.LAST;
      response = encoder.fragments(message, events, position).getFirst();
      responseEvents = response.events().size();
      responseBytes = response.eventBytes();
    } else {
      response = encoder.frames(message).getFirst();
      responseEvents = unsentEvents;
      responseBytes = unsentBytes;
    }
    response.addHeadTo(piece, responseBytes, responseEvents);
  }

  /// Continues the response with up to `room` bytes, and returns how many events that completes.
  ///
  /// @param copy those bytes, if they are encoded already
  private int append(
      Piece piece, List<EncodedEvent> events, long room, Optional<Piece.Ahead> copy) {
    boolean withPrevKv = message.recipient().withPrevKv();
    long from = eventOffset;
    long length = 0;
    int complete = 0;
    while (length < room && responseEvents > 0 && complete < events.size()) {
      long rest = events.get(complete).elementSize(withPrevKv) - eventOffset;
      if (rest <= 0 || (responseEvents == 1 ? rest != responseBytes : rest >= responseBytes)) {
        throw dropped();
      }
      long bytes = Math.min(rest, room - length);
      length += bytes;
      responseBytes -= bytes;
      eventOffset = bytes < rest ? eventOffset + bytes : 0;
      if (eventOffset == 0) {
        complete++;
        responseEvents--;
      }
    }
    if (copy.isPresent()) {
      piece.append(copy.get());
    } else if (length > 0) {
      List<EncodedEvent> written = events.subList(0, eventOffset > 0 ? complete + 1 : complete);
      Encoder whole = out -> WatchFrame.writeEvents(written, withPrevKv, out);
      piece.append(
          (int) length, from == 0 && eventOffset == 0 ? whole : whole.slice(from, from + length));
    }
    unsentEvents -= complete;
    unsentBytes -= length;
    return complete;
  }

  private static StatusRuntimeException dropped() {
    return Interruption.PREEMPTED.status().asRuntimeException();
  }

  @Override
  public void close() {
    cursor.close();
  }
}
