package io.kvorum.server.service.watch;

import io.grpc.ServerCall;
import io.kvorum.mvcc.watch.EncodedEvent;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.server.service.watch.WatchResponseEncoder.Position;
import io.kvorum.server.transport.net.CallStream;
import java.util.ArrayDeque;
import java.util.List;

/// Streams the events of a large revision to one watcher, reading the next batch while the previous
/// one is being written.
///
/// ```
/// one response    total length │ head │ events │ events │ …
/// or fragments    length │ head │ events    length │ head │ events    …
/// ```
final class LargeRevisionSender implements EventSender {
  private final WatchMessage.ChunkedEvents message;
  private final WatchResponseEncoder encoder;
  private final ServerCall<?, WatchFrame> call;
  private final CallStream stream;
  private final Runnable onComplete;
  private final ArrayDeque<WatchFrame> pendingFrames = new ArrayDeque<>();
  private long unreadEvents;
  private boolean reading;
  private boolean writing;
  private boolean isAborted;

  /// @param onComplete runs once all events have been sent
  LargeRevisionSender(
      WatchMessage.ChunkedEvents message,
      WatchResponseEncoder encoder,
      ServerCall<?, WatchFrame> call,
      CallStream stream,
      Runnable onComplete) {
    this.message = message;
    this.encoder = encoder;
    this.call = call;
    this.stream = stream;
    this.onComplete = onComplete;
    this.unreadEvents = message.events().count();
  }

  /// Starts sending the events. The caller must first send the frames that
  /// [WatchResponseEncoder#frames] returns for the message.
  @Override
  public void start() {
    advance();
  }

  @Override
  public void abort() {
    isAborted = true;
    advance();
  }

  private void advance() {
    if (isAborted) {
      if (!writing) {
        message.events().close();
      }
      return;
    }
    if (!writing && !pendingFrames.isEmpty()) {
      writing = true;
      write(pendingFrames.remove());
    }
    if (!reading && pendingFrames.isEmpty() && unreadEvents > 0) {
      reading = true;
      message.events().next(this::onEventsRead);
    }
    if (!writing && !reading) {
      message.events().close();
      onComplete.run();
    }
  }

  private void onEventsRead(List<EncodedEvent> events) {
    reading = false;
    unreadEvents -= events.size();
    Position position = unreadEvents == 0 ? Position.LAST : Position.MORE_FOLLOWS;
    pendingFrames.addAll(encoder.continuationFrames(message, events, position));
    advance();
  }

  private void write(WatchFrame frame) {
    if (message.recipient().allowFragments()) {
      stream.sendPrefix(() -> call.sendMessage(frame.prefix()));
    }
    stream.write(
        frame.eventBytes(),
        () -> {
          writing = false;
          advance();
        },
        () -> {
          writing = false;
          abort(); // the call is notified separately
        });
  }
}
