package io.kvorum.mvcc.watch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.assertj.core.api.Assertions;
import org.jspecify.annotations.Nullable;

/// A sink that stays ready for a given number of messages. Drains the events of a large revision
/// and records them as one message.
final class RecordingSink implements WatchSink {
  static final int UNBOUNDED = Integer.MAX_VALUE;

  private final List<WatchMessage> messages = new ArrayList<>();
  private final ArrayDeque<WatchMessage> heldBack = new ArrayDeque<>();
  private Consumer<WatchMessage> observer = _ -> {};
  private Runnable readyAgain = () -> {};
  private int room;
  private int largest;
  private WatchMessage.@Nullable ChunkedEvents sending; // null when idle
  private List<WatchEvent> sent = new ArrayList<>();

  RecordingSink(int room) {
    this.room = room;
  }

  void observe(Consumer<WatchMessage> next) {
    observer = next;
  }

  /// Makes this sink call [WatchStream#onReady()] after sending a large revision.
  void attach(WatchStream stream) {
    readyAgain = stream::onReady;
  }

  @Override
  public boolean isReady() {
    return sending == null && room > 0;
  }

  /// Accepts `more` messages from now on. The caller must notify the stream.
  void room(int more) {
    room = more;
  }

  @Override
  public void send(WatchMessage message) {
    if (sending != null) {
      heldBack.add(message);
    } else if (message instanceof WatchMessage.ChunkedEvents many) {
      sending = many;
      sent = new ArrayList<>();
      many.events().next(events -> read(many, events));
    } else {
      if (message instanceof WatchMessage.Events || message instanceof WatchMessage.Progress) {
        Assertions.assertThat(room).as("capacity for %s", message).isPositive();
      }
      record(message);
    }
  }

  private void read(WatchMessage.ChunkedEvents many, List<WatchEvent> events) {
    Assertions.assertThat(events).isNotEmpty();
    largest = Math.max(largest, events.size());
    sent.addAll(events);
    if (sent.size() < many.events().count()) {
      many.events().next(more -> read(many, more));
      return;
    }
    many.events().close();
    sending = null;
    record(new WatchMessage.Events(many.recipient(), many.revision(), sent));
    while (sending == null && !heldBack.isEmpty()) {
      send(heldBack.remove());
    }
    if (isReady()) {
      readyAgain.run();
    }
  }

  private void record(WatchMessage message) {
    if (room > 0 && room != UNBOUNDED) {
      room--;
    }
    observer.accept(message);
    messages.add(message);
  }

  /// Whether the sink is reading the events of a large revision.
  boolean isSending() {
    return sending != null;
  }

  /// Closes the events of a large revision, as if the client had disconnected.
  void abandon() {
    if (sending != null) {
      sending.events().close();
    }
  }

  /// Returns the size of the largest chunk of a large revision, in events.
  int largestChunk() {
    return largest;
  }

  /// Returns the messages since the last call.
  List<WatchMessage> take() {
    List<WatchMessage> taken = List.copyOf(messages);
    messages.clear();
    return taken;
  }
}
