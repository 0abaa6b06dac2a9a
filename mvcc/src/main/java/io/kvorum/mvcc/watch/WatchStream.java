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

/// A client's watch stream. Manages its watchers, responses and progress notifications (etcd API:
/// Watch).
///
/// Confined to the event loop it was opened on. Messages are sent in causal order, so nothing is
/// reordered ahead of an event.
public final class WatchStream {
  /// Revision 1 is the empty store and has no events.
  private static final long FIRST_CHANGED_REVISION = 2;

  private static final int WATCHER_BYTES = 384;

  private final WatchLoop loop;
  private final WatchSink sink;
  private final Cohorts cohorts;
  // In creation order. A compacted watcher stays here until the client cancels it.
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

  /// Handles a create request, responding with [WatchMessage.Created] followed by events, or with
  /// [WatchMessage.Refused].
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

  /// Cancels a watcher. No events follow the response. Unknown IDs are silently ignored.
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

  /// Responds to a create request with [WatchMessage.Denied].
  public void deny(String reason) {
    loop.enter(
        this,
        () -> sink.send(new WatchMessage.Denied(OptionalLong.empty(), reason, loop.storeHead())));
  }

  /// Cancels, with [WatchMessage.Denied], each watcher for whose range `reason` returns a value.
  /// They receive no further events.
  public void end(Function<KeyRange, Optional<String>> reason) {
    loop.enter(
        this,
        () ->
            List.copyOf(watchers.values())
                .forEach(
                    watcher ->
                        reason.apply(watcher.range()).ifPresent(text -> end(watcher, text))));
  }

  /// Cancels a watcher, if it still exists, with [WatchMessage.Denied]. It receives no further
  /// events.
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

  /// Estimates the heap used by this stream's watchers.
  public long heapBytes() {
    return (long) watchers.size() * WATCHER_BYTES + rangeBytes;
  }

  /// Estimates the heap that an additional watcher on `range` would use.
  public static long heapBytesOf(KeyRange range) {
    return WATCHER_BYTES + sizeOf(range);
  }

  /// Counts the bounds twice, since both the watcher and the index hold them.
  private static long sizeOf(KeyRange range) {
    return 2L * (range.start().size() + range.end().map(ByteString::size).orElse(0));
  }

  /// Returns a watcher's key range, or empty if the watcher does not exist.
  public Optional<KeyRange> rangeOf(long watchId) {
    return Optional.ofNullable(watchers.get(watchId)).map(Watcher::range);
  }

  /// Sends a stream-wide progress notification if all watchers are synced. Otherwise the request is
  /// dropped, and the client must retry.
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

  /// Called when the progress timer fires. Notifies each synced watcher that requested progress
  /// notifications and has received no events since the last tick. Does nothing if the stream is
  /// not ready.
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

  /// Called when the sink becomes ready again.
  public void ready() {
    loop.enter(this, cohorts::ready);
  }

  /// Closes the stream after the client disconnects. No further messages are sent.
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

  /// Returns whether the sink can accept these events now. If so, they must be delivered next.
  boolean accepts(Delivery delivery) {
    return isReady() && sink.makeRoom(delivery.eventBytes());
  }

  /// Reserves the sink while a chunked delivery is being opened.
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

  /// Called when the watcher's next revision has been compacted.
  void compacted(Watcher watcher, long compacted) {
    cohorts.remove(watcher);
    sink.send(new WatchMessage.Compacted(watcher.id(), compacted));
  }

  /// Updates the gauges.
  void report() {
    counted.update(watchers.size(), cohorts.slowWatchers(), cohorts.pendingEvents());
  }
}
