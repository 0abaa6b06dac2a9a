package io.kvorum.mvcc.watch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.assertj.core.api.Assertions;
import org.jspecify.annotations.Nullable;

/// A sink that stays ready for a given number of messages. Drains the events of a large revision
/// and records them as one message.
final class RecordingSink implements WatchSink {
  static final int UNBOUNDED = Integer.MAX_VALUE;

  private final List<WatchMessage> messages = new ArrayList<>();
  private final ArrayDeque<WatchMessage> deferred = new ArrayDeque<>();
  private Consumer<WatchMessage> observer = _ -> {};
  private Runnable onReadyCallback = () -> {};
  private String tenant = "";
  private Semaphore chunkMemory = new Semaphore(Integer.MAX_VALUE);
  private Runnable onChunksReleased = () -> {};
  private boolean isWaitingForMemory;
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

  /// Makes this sink call [WatchStream#onReady()] after sending a large revision.
  void attach(WatchStream stream) {
    onReadyCallback = stream::onReady;
  }

  @Override
  public boolean isReady() {
    return sending == null && capacity > 0 && !isWaitingForMemory;
  }

  /// Makes each large revision take one of `permits`.
  void limitChunks(Semaphore permits, Runnable onReleased) {
    chunkMemory = permits;
    onChunksReleased = onReleased;
  }

  @Override
  public Optional<Runnable> tryReserveChunks(long heapBytes) {
    isWaitingForMemory = !chunkMemory.tryAcquire();
    return isWaitingForMemory
        ? Optional.empty()
        : Optional.of(() -> {
          chunkMemory.release();
          onChunksReleased.run();
        });
  }

  void onMemoryReleased() {
    isWaitingForMemory = false;
    onReadyCallback.run();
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
      chunked.events().next(events -> read(chunked, events));
    } else {
      if (message instanceof WatchMessage.Events || message instanceof WatchMessage.Progress) {
        Assertions.assertThat(capacity).as("capacity for %s", message).isPositive();
      }
      record(message);
    }
  }

  private void read(WatchMessage.ChunkedEvents chunked, List<EncodedEvent> events) {
    Assertions.assertThat(events).isNotEmpty();
    maxChunkEvents = Math.max(maxChunkEvents, events.size());
    sent.addAll(events);
    if (sent.size() < chunked.events().count()) {
      chunked.events().next(more -> read(chunked, more));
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
    }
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
