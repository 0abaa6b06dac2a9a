package io.kvorum.server.service.watch;

import io.kvorum.server.response.Piece;
import io.kvorum.server.response.ResponseSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Produces a response, or each of its fragments, from a copy in [SharedEvents], as one piece.
final class SharedEventSource implements ResponseSource {
  /// A response without its events, which would otherwise stay on the heap as a private copy.
  private record Outline(WatchFrame head, int eventBytes, int eventCount) {}

  private final List<Outline> responses;
  private final SharedEvents.Reader events;
  private boolean isRead;

  /// @param frames together have the same events as `events`, which this takes over
  SharedEventSource(List<WatchFrame> frames, SharedEvents.Reader events) {
    this.responses =
        frames.stream()
            .map(frame ->
                new Outline(
                    new WatchFrame(frame.head(), List.of(), frame.withPrevKv()),
                    frame.eventBytes(),
                    frame.events().size()))
            .toList();
    this.events = events;
  }

  @Override
  public CompletableFuture<Boolean> read(Piece piece) {
    isRead = true;
    piece.afterSent(events::close);
    int offset = 0;
    for (Outline response : responses) {
      response.head().addHeadTo(piece, response.eventBytes(), response.eventCount());
      piece.appendReserved(events.bytes(), offset, response.eventBytes());
      offset += response.eventBytes();
    }
    return LAST;
  }

  @Override
  public void close() {
    if (!isRead) {
      events.close();
    }
  }
}
