package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.WatchCreate.Start;
import io.kvorum.mvcc.watch.WatchMessage.Refused.Reason;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/// One client's watch stream: its watchers, the answers to its requests, and its progress notices
/// (etcd API: Watch).
///
/// Owned by the event loop for which it was opened; all methods must be called there. Messages are
/// sent in the order in which they become true, so that nothing can overtake an event.
public final class WatchStream {
  /// Revision 1 is the empty store and has no events.
  private static final long FIRST_CHANGED_REVISION = 2;

  private static final int WATCHER_BYTES = 384;

  private final WatchLoop loop;
  private final WatchSink sink;
  private final Cohorts cohorts;
  // In creation order. A watcher that a compaction has ended stays until its client cancels it.
  private final Map<Long, Watcher> watchers = new LinkedHashMap<>();
  private final WatchCounts.Share counted;
  private long rangeBytes;
  private long nextId;
  private boolean closed;
  private boolean reserved;

  WatchStream(WatchLoop loop, WatchSink sink, WatchCounts counts) {
    this.loop = loop;
    this.sink = sink;
    this.cohorts = loop.newCohorts(this);
    this.counted = counts.newShare();
  }

  /// Answers a create request with `Created` followed by events, or with `Refused`.
  public void create(WatchCreate request) {
    loop.enter(this, () -> decideCreate(request));
  }

  private void decideCreate(WatchCreate request) {
    long head = loop.storeHead();
    Optional<Reason> refusal = refusalOf(request);
    if (refusal.isPresent()) {
      sink.send(new WatchMessage.Refused(refusal.get(), head));
      return;
    }
    Watcher watcher =
        switch (request.start()) {
          case Start.Now() -> new Watcher(this, takeId(request), request, head + 1, head);
          case Start.At(long start) ->
              new Watcher(
                  this, takeId(request), request, Math.max(start, FIRST_CHANGED_REVISION), start);
        };
    watchers.put(watcher.id(), watcher);
    rangeBytes += sizeOf(watcher.range());
    sink.send(new WatchMessage.Created(watcher.id(), head));
    long compacted = loop.newest().compacted();
    if (request.start() instanceof Start.At(long start) && start < compacted) {
      sink.send(new WatchMessage.Compacted(watcher.id(), compacted));
    } else {
      cohorts.place(watcher);
    }
  }

  private Optional<Reason> refusalOf(WatchCreate request) {
    if (request.start() instanceof Start.At(long start) && start < 0) {
      return Optional.of(Reason.NEGATIVE_START);
    }
    if (request.range().isEmpty()) {
      return Optional.of(Reason.EMPTY_RANGE);
    }
    if (request.id() instanceof WatchCreate.WatcherId.Chosen(long id) && watchers.containsKey(id)) {
      return Optional.of(Reason.DUPLICATE_ID);
    }
    return Optional.empty();
  }

  private long takeId(WatchCreate request) {
    return switch (request.id()) {
      case WatchCreate.WatcherId.Chosen(long id) -> id;
      case WatchCreate.WatcherId.Next() -> {
        while (watchers.containsKey(nextId)) {
          nextId++;
        }
        yield nextId++;
      }
    };
  }

  /// Ends a watcher. None of its events follows the answer. An id that is not in use gets no
  /// answer.
  public void cancel(long watchId) {
    loop.enter(
        this,
        () -> {
          Watcher watcher = watchers.get(watchId);
          if (watcher != null) {
            remove(watcher);
            sink.send(new WatchMessage.Cancelled(watchId, loop.storeHead()));
          }
        });
  }

  /// Answers a create request with [WatchMessage.Denied].
  public void deny(String reason) {
    loop.enter(
        this,
        () -> sink.send(new WatchMessage.Denied(OptionalLong.empty(), reason, loop.storeHead())));
  }

  /// Ends the watchers for whose ranges `reason` returns one, with [WatchMessage.Denied]. None of
  /// their events follows.
  public void end(Function<KeyRange, Optional<String>> reason) {
    loop.enter(
        this,
        () ->
            List.copyOf(watchers.values())
                .forEach(
                    watcher ->
                        reason.apply(watcher.range()).ifPresent(text -> end(watcher, text))));
  }

  /// Ends one watcher, if it still exists, with [WatchMessage.Denied]. None of its events follows.
  public void end(long watchId, String reason) {
    loop.enter(
        this,
        () -> {
          Watcher watcher = watchers.get(watchId);
          if (watcher != null) {
            end(watcher, reason);
          }
        });
  }

  private void end(Watcher watcher, String reason) {
    remove(watcher);
    sink.send(new WatchMessage.Denied(OptionalLong.of(watcher.id()), reason, loop.storeHead()));
  }

  private void remove(Watcher watcher) {
    watchers.remove(watcher.id());
    cohorts.remove(watcher);
    rangeBytes -= sizeOf(watcher.range());
  }

  /// Estimates the heap that the watchers of this stream take.
  public long heapBytes() {
    return (long) watchers.size() * WATCHER_BYTES + rangeBytes;
  }

  /// Estimates the heap that one more watcher of this range would take.
  public static long heapBytesOf(KeyRange range) {
    return WATCHER_BYTES + sizeOf(range);
  }

  /// The bounds are held by the watcher, and again by the index.
  private static long sizeOf(KeyRange range) {
    return 2L * (range.start().size() + range.end().map(ByteString::size).orElse(0));
  }

  /// What a watcher watches; empty if there is no such watcher.
  public Optional<KeyRange> rangeOf(long watchId) {
    return Optional.ofNullable(watchers.get(watchId)).map(Watcher::range);
  }

  /// Sends the progress of the whole stream, if every watcher has got all its events. Otherwise it
  /// sends nothing, now or later, and the client has to ask again.
  public void requestProgress() {
    loop.enter(
        this,
        () -> {
          loop.serveSynced();
          long revision = loop.syncedRevision();
          if (!watchers.isEmpty() && cohorts.areCaughtUp() && everybodyAllowsProgress(revision)) {
            sink.send(new WatchMessage.StreamProgress(revision));
          }
        });
  }

  private boolean everybodyAllowsProgress(long revision) {
    for (Watcher watcher : watchers.values()) {
      if (watcher.cohort() == null || !watcher.allowsProgressAt(revision)) {
        return false;
      }
    }
    return true;
  }

  /// The stream's progress timer has fired. Each watcher gets a notice if it asked for notices, has
  /// got all its events, and got none since the last tick. A stream that is not ready gets no
  /// notices.
  public void tick() {
    loop.enter(
        this,
        () -> {
          loop.serveSynced();
          long revision = loop.syncedRevision();
          for (Watcher watcher : watchers.values()) {
            if (watcher.tick()
                && isReady()
                && cohorts.isCaughtUp(watcher)
                && watcher.allowsProgressAt(revision)) {
              sink.send(new WatchMessage.Progress(watcher.id(), revision));
            }
          }
        });
  }

  /// The sink accepts messages again.
  public void ready() {
    loop.enter(this, cohorts::ready);
  }

  /// The client is gone. Nothing more is sent.
  public void close() {
    loop.enter(
        this,
        () -> {
          closed = true;
          for (Watcher watcher : watchers.values()) {
            cohorts.remove(watcher);
          }
          watchers.clear();
          cohorts.close();
          counted.close();
          loop.closed(this);
        });
  }

  boolean isClosed() {
    return closed;
  }

  boolean isSynced() {
    return cohorts.isSynced();
  }

  boolean isReady() {
    return !reserved && sink.isReady();
  }

  /// Whether the sink takes these events now. If so, they must be delivered next.
  boolean accepts(Delivery delivery) {
    return isReady() && sink.makeRoom(delivery.eventBytes());
  }

  /// Reserves the sink for a delivery that is being opened.
  void reserve() {
    reserved = true;
  }

  void release() {
    reserved = false;
    cohorts.ready();
  }

  Cohorts cohorts() {
    return cohorts;
  }

  List<Watcher> watchersOf(Cohort cohort) {
    List<Watcher> members = new ArrayList<>(cohort.size());
    for (Watcher watcher : watchers.values()) {
      if (watcher.cohort() == cohort) {
        members.add(watcher);
      }
    }
    return members;
  }

  void deliver(Delivery delivery, long headerRevision) {
    Watcher watcher = delivery.watcher();
    watcher.told(delivery.lastRevision());
    counted.events(delivery.events().size());
    sink.send(new WatchMessage.Events(watcher.delivered(), headerRevision, delivery.events()));
  }

  void deliver(Watcher watcher, LargeEvents events) {
    watcher.told(events.revision());
    counted.events(events.count());
    sink.send(new WatchMessage.ManyEvents(watcher.delivered(), events.revision(), events));
  }

  /// The watcher's next revision is compacted.
  void compacted(Watcher watcher, long compacted) {
    cohorts.remove(watcher);
    sink.send(new WatchMessage.Compacted(watcher.id(), compacted));
  }

  /// Updates the gauges.
  void report() {
    counted.update(watchers.size(), cohorts.slowWatchers(), cohorts.pendingEvents());
  }
}
