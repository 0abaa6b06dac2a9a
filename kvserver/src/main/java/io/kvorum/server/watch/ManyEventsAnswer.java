package io.kvorum.server.watch;

import io.grpc.ServerCall;
import io.kvorum.mvcc.watch.WatchEvent;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.server.watch.WatchAnswers.Position;
import java.util.ArrayDeque;
import java.util.List;

/// Streams the events of a large revision to one watcher, reading the next batch while the previous
/// one is being written.
///
/// ```
/// one response    total length │ head │ events │ events │ …
/// or fragments    length │ head │ events    length │ head │ events    …
/// ```
///
/// Nothing else may be sent on the call until it finishes. Confined to the call's event loop.
final class ManyEventsAnswer {
  private final WatchMessage.ManyEvents message;
  private final WatchAnswers answers;
  private final ServerCall<?, WatchFrame> call;
  private final PacedWrites writes;
  private final Runnable sent;
  private final ArrayDeque<WatchFrame> parts = new ArrayDeque<>();
  private long unreadEvents;
  private boolean reading;
  private boolean writing;

  /// @param sent runs when all events have been sent
  ManyEventsAnswer(
      WatchMessage.ManyEvents message,
      WatchAnswers answers,
      ServerCall<?, WatchFrame> call,
      PacedWrites writes,
      Runnable sent) {
    this.message = message;
    this.answers = answers;
    this.call = call;
    this.writes = writes;
    this.sent = sent;
    this.unreadEvents = message.events().count();
  }

  /// Starts sending the events. The caller must first send the frames that [WatchAnswers#frames]
  /// returns for the message.
  void begin() {
    writes.begin(message.events().elementBytes());
    goOn();
  }

  /// Releases the events after the call has closed.
  void abandon() {
    writes.end();
    message.events().close();
  }

  private void goOn() {
    if (!writing && !parts.isEmpty()) {
      writing = true;
      write(parts.remove());
    }
    if (!reading && parts.isEmpty() && unreadEvents > 0) {
      reading = true;
      message.events().next(this::read);
    }
    if (!writing && !reading) {
      writes.end();
      message.events().close();
      sent.run();
    }
  }

  private void read(List<WatchEvent> events) {
    reading = false;
    unreadEvents -= events.size();
    Position position = unreadEvents == 0 ? Position.LAST : Position.MORE_FOLLOWS;
    parts.addAll(answers.parts(message, events, position));
    goOn();
  }

  private void write(WatchFrame part) {
    if (message.to().fragments()) {
      call.sendMessage(part.beginning());
    }
    writes.write(
        part.elements(),
        () -> {
          writing = false;
          goOn();
        });
  }
}
