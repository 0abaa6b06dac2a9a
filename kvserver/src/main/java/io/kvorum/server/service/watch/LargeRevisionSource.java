package io.kvorum.server.service.watch;

import io.kvorum.mvcc.watch.ChunkedEventReader;
import io.kvorum.mvcc.watch.EncodedEvent;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.server.response.Piece;
import io.kvorum.server.response.ResponseSource;
import io.kvorum.server.service.watch.WatchResponseEncoder.Position;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Produces one watcher's events of a large revision, a chunk per piece.
///
/// ```
/// one response    total length │ head │ events │ events │ …
/// or fragments    length │ head │ events    length │ head │ events    …
/// ```
///
/// The reader has reserved the memory for two chunks, which is as many as a sender has at a time.
/// It is closed once they have been sent. Confined to the call's event loop.
final class LargeRevisionSource implements ResponseSource {
  private final WatchMessage.ChunkedEvents message;
  private final WatchResponseEncoder encoder;
  private final Runnable onReaderClosed;
  private long unreadEvents;
  private int users = 1; // the sender, and each piece that has not been sent

  LargeRevisionSource(
      WatchMessage.ChunkedEvents message, WatchResponseEncoder encoder, Runnable onReaderClosed) {
    this.message = message;
    this.encoder = encoder;
    this.onReaderClosed = onReaderClosed;
    this.unreadEvents = message.events().count();
  }

  @Override
  public CompletableFuture<Boolean> read(Piece piece) {
    CompletableFuture<List<EncodedEvent>> chunk = new CompletableFuture<>();
    message.events().next(chunk::complete);
    return chunk.thenApply(events -> add(events, piece));
  }

  private boolean add(List<EncodedEvent> events, Piece piece) {
    ChunkedEventReader reader = message.events();
    boolean isFirst = unreadEvents == reader.count();
    unreadEvents -= events.size();
    if (message.recipient().allowFragments()) {
      Position position = unreadEvents == 0 ? Position.LAST : Position.MORE_FOLLOWS;
      for (WatchFrame fragment : encoder.fragments(message, events, position)) {
        fragment.addHeadTo(piece, fragment.eventBytes(), fragment.events().size());
        piece.appendReserved(fragment.encodeEvents());
      }
    } else {
      WatchFrame response = encoder.frames(message).getFirst();
      if (isFirst) {
        response.addHeadTo(piece, reader.serializedSize(), reader.count());
      }
      piece.appendReserved(
          new WatchFrame(response.head(), events, response.withPrevKv()).encodeEvents());
    }
    users++;
    piece.afterSent(this::close);
    return unreadEvents > 0;
  }

  @Override
  public void close() {
    if (--users == 0) {
      message.events().close();
      onReaderClosed.run();
    }
  }
}
