package io.kvorum.mvcc.watch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.assertj.core.api.Assertions;
import org.jspecify.annotations.Nullable;

/// A sink that stays ready for a given number of messages. Reads chunked events in tasks of their
/// own, and records them as one message.
final class RecordingSink implements WatchSink {
  static final int UNBOUNDED = Integer.MAX_VALUE;

  private static final int CHUNK_BYTES = 500;

  private final List<WatchMessage> messages = new ArrayList<>();
  private final ArrayDeque<WatchMessage> deferred = new ArrayDeque<>();
  private Consumer<WatchMessage> observer = _ -> {};
  private Runnable onReadyCallback = () -> {};
  private String tenant = "";
  private Executor loop = Runnable::run;
  private long maxListBytes = Long.MAX_VALUE;
  private boolean isInterrupted;
  private int capacity;
  private int maxChunkEvents;
  private WatchMessage.@Nullable ChunkedEvents sending; // null when idle
  private List<EncodedEvent> sent = new ArrayList<>();

  RecordingSink(int capacity) {
    this.capacity = capacity;
  }

  void setTenant(String name) {
    tenant = name;
  }

  @Override
  public Owner owner() {
    return new Owner(tenant, 1);
  }

  void observe(Consumer<WatchMessage> next) {
    observer = next;
  }

  /// Makes this sink call [WatchStream#onReady()] after sending chunked events.
  void attach(WatchStream stream, Executor streamLoop) {
    loop = streamLoop;
    onReadyCallback = stream::onReady;
  }

  @Override
  public boolean isReady() {
    return sending == null && capacity > 0;
  }

  void setMaxListBytes(long bytes) {
    maxListBytes = bytes;
  }

  @Override
  public long maxListBytes() {
    return maxListBytes;
  }

  /// Accepts `more` messages from now on. The caller must notify the stream.
  void allow(int more) {
    capacity = more;
  }

  @Override
  public void send(WatchMessage message) {
    if (sending != null) {
      deferred.add(message);
    } else if (message instanceof WatchMessage.ChunkedEvents chunked) {
      sending = chunked;
      sent = new ArrayList<>();
      loop.execute(() -> read(chunked));
    } else {
      if (message instanceof WatchMessage.Events || message instanceof WatchMessage.Progress) {
        Assertions.assertThat(capacity).as("capacity for %s", message).isPositive();
      }
      record(message);
    }
  }

  /// Takes only half of each peek, as a sink does that has no room for the rest.
  private void read(WatchMessage.ChunkedEvents chunked) {
    if (sending == null) {
      return;
    }
    EventCursor cursor = chunked.events();
    Optional<List<EncodedEvent>> peeked =
        cursor.isInMemory()
            ? Optional.of(cursor.peekInMemory(CHUNK_BYTES))
            : cursor.peekInHistory(CHUNK_BYTES);
    if (peeked.isEmpty()) {
      isInterrupted = true;
      return;
    }
    List<EncodedEvent> events = peeked.get();
    maxChunkEvents = Math.max(maxChunkEvents, events.size());
    sent.addAll(events.subList(0, Math.ceilDiv(events.size(), 2)));
    cursor.advance(Math.ceilDiv(events.size(), 2));
    if (sent.size() < cursor.count()) {
      loop.execute(() -> read(chunked));
      return;
    }
    boolean withPrevKv = chunked.recipient().withPrevKv();
    Assertions.assertThat(sent.stream().mapToLong(event -> event.elementSize(withPrevKv)).sum())
        .as("the size that was announced")
        .isEqualTo(chunked.events().serializedSize());
    chunked.events().close();
    sending = null;
    record(new WatchMessage.Events(chunked.recipient(), chunked.revision(), sent));
    while (sending == null && !deferred.isEmpty()) {
      send(deferred.remove());
    }
    if (isReady()) {
      onReadyCallback.run();
    }
  }

  private void record(WatchMessage message) {
    if (capacity > 0 && capacity != UNBOUNDED) {
      capacity--;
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
      sending = null;
    }
  }

  /// Whether the history has lost the events that the sink was reading, which ends a call.
  boolean isInterrupted() {
    return isInterrupted;
  }

  /// Returns the size of the largest chunk of a large revision, in events.
  int largestChunk() {
    return maxChunkEvents;
  }

  /// Returns the messages since the last call.
  List<WatchMessage> take() {
    List<WatchMessage> taken = List.copyOf(messages);
    messages.clear();
    return taken;
  }
}
