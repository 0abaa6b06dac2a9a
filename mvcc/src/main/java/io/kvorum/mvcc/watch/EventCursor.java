package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import io.kvorum.mvcc.Revision;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// A position in the events of one large message (decision 13).
///
/// A client can take minutes to read such a message, and thousands of clients can do so at once. So
/// the cursor keeps no events between two pieces of it. The sink *peeks* at as many as it has room
/// for, and then *advances* past those that it has sent completely. They come from the first of
/// these that has them:
///
/// 1. The list in which they were matched, until the first advance. That is usually all it takes.
/// 2. The ring buffer, which keeps them for the cursor for as long as its size allows.
/// 3. The history.
///
/// Any one thread at a time can peek and advance. [#close] is confined to the stream's event loop.
public final class EventCursor {
  /// Ends a peek after some tens of milliseconds, so that other readers get their turn.
  private static final int MAX_VISITED_EVENTS = 64 << 10;

  /// A tiny event takes several times its serialized size on the heap. A peek ends early if it
  /// would take more than this many times the size that was asked for.
  private static final int MAX_HEAP_RATIO = 2;

  private final WatchLoop loop;
  private final Watcher watcher;
  private final Extent extent;
  private final boolean withPrevKv;
  private List<EncodedEvent> matched;

  // The next event is the one after the first `sentSincePosition` matches from `position` on.
  private Revision position;
  private long sentSincePosition;

  private List<Revision> peekedPositions = List.of();

  /// A watcher's events in some consecutive revisions.
  ///
  /// @param bytes their serialized size in responses
  record Extent(long firstRevision, long lastRevision, long count, long bytes) {}

  /// @param matched all of the events, or none
  EventCursor(
      WatchLoop loop,
      Watcher watcher,
      boolean withPrevKv,
      Extent extent,
      List<EncodedEvent> matched) {
    this.loop = loop;
    this.watcher = watcher;
    this.withPrevKv = withPrevKv;
    this.extent = extent;
    this.matched = matched;
    this.position = new Revision(extent.firstRevision(), 0);
    loop.keepInRing(extent.firstRevision());
  }

  /// Returns the number of events.
  public long count() {
    return extent.count();
  }

  /// Returns the total serialized size of the events in responses.
  public long serializedSize() {
    return extent.bytes();
  }

  /// Returns whether [#peekInMemory] is likely to find the next events.
  public boolean isInMemory() {
    return !matched.isEmpty() || isInRing();
  }

  /// Returns whether the ring buffer has the next event, so that other watchers get the same
  /// object.
  public boolean isInRing() {
    return position.main() <= extent.lastRevision() && !blockAt(position.main()).isEmpty();
  }

  /// Returns the next events, up to the one that reaches `bytes`, without blocking. It can return
  /// more or fewer than that, even none.
  public List<EncodedEvent> peekInMemory(long bytes) {
    if (!matched.isEmpty()) {
      return matched;
    }
    Peek peek = new Peek(bytes);
    int sub = position.sub();
    for (long main = position.main(); main <= extent.lastRevision(); main++, sub = 0) {
      List<EncodedEvent> events = blockAt(main);
      if (events.isEmpty()) {
        break;
      }
      for (; sub < events.size(); sub++) {
        EncodedEvent event = events.get(sub);
        if (!peek.visit(new Revision(main, sub), event.key(), event.kind(), () -> event)) {
          return peek.events;
        }
      }
      peek.moveTo(Revision.endOf(main));
    }
    return peek.events;
  }

  /// Returns the events of a revision, or none if the ring buffer does not have them.
  private List<EncodedEvent> blockAt(long revision) {
    RevisionBlock block = loop.ring().block(revision);
    return block == null ? List.of() : block.events();
  }

  /// Like [#peekInMemory], but reads the store. Returns empty if that no longer has the events. It
  /// can also have dropped their previous key-values, so the caller must check their size.
  public Optional<List<EncodedEvent>> peekInHistory(long bytes) {
    Peek peek = new Peek(bytes);
    boolean isCompacted =
        loop.historySource()
            .forEachEvent(
                position,
                extent.lastRevision(),
                withPrevKv ? PrevKvMode.INCLUDE : PrevKvMode.OMIT,
                event ->
                    peek.visit(
                        event.position(),
                        event.key(),
                        event.kind(),
                        () -> EncodedEvent.of(event.change().get())))
            .isPresent();
    boolean isMissing = peek.events.isEmpty() && peek.visited < MAX_VISITED_EVENTS;
    return isCompacted || isMissing ? Optional.empty() : Optional.of(peek.events);
  }

  /// Moves past the first `count` events of the latest peek. Must be called after each one.
  public void advance(int count) {
    if (!matched.isEmpty()) {
      sentSincePosition = count;
    } else if (count > 0) {
      position = after(peekedPositions.get(count - 1));
    }
    matched = List.of();
    peekedPositions = List.of();
  }

  private static Revision after(Revision event) {
    return new Revision(event.main(), event.sub() + 1);
  }

  /// Must be called exactly once.
  public void close() {
    loop.releaseInRing(extent.firstRevision());
  }

  /// Collects the watcher's events from those that follow the position.
  private final class Peek {
    private final List<EncodedEvent> events = new ArrayList<>();
    private final long maxBytes;
    private long bytes;
    private long heapBytes;
    private int visited;

    Peek(long maxBytes) {
      this.maxBytes = maxBytes;
      peekedPositions = new ArrayList<>();
    }

    /// Returns whether to continue.
    boolean visit(Revision at, ByteString key, Change.Kind kind, Supplier<EncodedEvent> loader) {
      boolean isMatch = watcher.matches(kind) && watcher.range().contains(key);
      if (isMatch && sentSincePosition == 0) {
        moveTo(at);
        EncodedEvent event = watcher.visiblePart(loader.get(), at.main());
        events.add(event);
        peekedPositions.add(at);
        bytes += event.elementSize(withPrevKv);
        heapBytes += event.heapBytes();
      } else {
        sentSincePosition -= isMatch ? 1 : 0;
        moveTo(after(at));
      }
      return bytes < maxBytes
          && heapBytes < MAX_HEAP_RATIO * maxBytes
          && ++visited < MAX_VISITED_EVENTS;
    }

    /// What precedes the first event need not be visited again.
    void moveTo(Revision next) {
      if (events.isEmpty()) {
        position = next;
      }
    }
  }
}
