package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.CreateWatchRequest.Start;
import io.kvorum.mvcc.watch.WatchMessage.Rejected.Reason;
import java.util.ArrayList;
import java.util.Iterator;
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
  private static final long FIRST_EVENT_REVISION = 2;

  private static final int WATCHER_BYTES = 384;

  /// Removing this many watchers from their indexes takes a few milliseconds.
  private static final int MAX_REMOVALS_PER_TASK = 512;

  private final WatchLoop loop;
  private final WatchSink sink;
  private final WatchSink.Owner owner;
  private final StreamWatcherGroups groups;
  // In creation order. A compacted watcher stays here until the client cancels it.
  private final Map<Long, Watcher> watchers = new LinkedHashMap<>();
  private final ProgressFloor progressFloor = new ProgressFloor();
  private final WatchStats.StreamStats streamStats;
  private long rangeBytes;
  private long nextId;
  private OptionalLong progressRequestedNanos = OptionalLong.empty();
  private long reportedRevision; // the last one that all watchers were told of
  private boolean closed;

  /// A watcher's key range, and how many revisions it is behind the store.
  public record WatcherLag(KeyRange range, long revisions) {}

  WatchStream(WatchLoop loop, WatchSink sink, WatchStats stats) {
    this.loop = loop;
    this.sink = sink;
    this.owner = sink.owner();
    this.groups = loop.newWatcherGroups(this);
    this.streamStats = stats.registerStream();
  }

  /// Handles a create request, responding with [WatchMessage.Created] followed by events, or with
  /// [WatchMessage.Rejected].
  public void create(CreateWatchRequest request) {
    loop.execute(this, () -> handleCreate(request));
  }

  private void handleCreate(CreateWatchRequest request) {
    long currentRevision = loop.storeRevision();
    Optional<Reason> rejection = validate(request);
    if (rejection.isPresent()) {
      sink.send(new WatchMessage.Rejected(rejection.get(), currentRevision));
      return;
    }
    long compacted = loop.latest().compactedRevision();
    Watcher watcher =
        switch (request.start()) {
          case Start.Now() ->
              new Watcher(
                  this,
                  assignId(request),
                  request,
                  currentRevision + 1,
                  currentRevision,
                  compacted);
          case Start.At(long start) ->
              new Watcher(
                  this,
                  assignId(request),
                  request,
                  Math.max(start, FIRST_EVENT_REVISION),
                  start,
                  compacted);
        };
    watchers.put(watcher.id(), watcher);
    progressFloor.add(watcher);
    rangeBytes += sizeOf(watcher.range());
    sink.send(new WatchMessage.Created(watcher.id(), currentRevision));
    if (request.start() instanceof Start.At(long start) && start < compacted) {
      onCompacted(watcher, compacted);
    } else {
      groups.add(watcher);
    }
  }

  private Optional<Reason> validate(CreateWatchRequest request) {
    if (request.start() instanceof Start.At(long start) && start < 0) {
      return Optional.of(Reason.NEGATIVE_START_REVISION);
    }
    if (request.range().isEmpty()) {
      return Optional.of(Reason.EMPTY_RANGE);
    }
    if (request.id() instanceof CreateWatchRequest.WatcherId.Explicit(long id)
        && watchers.containsKey(id)) {
      return Optional.of(Reason.DUPLICATE_ID);
    }
    return Optional.empty();
  }

  private long assignId(CreateWatchRequest request) {
    return switch (request.id()) {
      case CreateWatchRequest.WatcherId.Explicit(long id) -> id;
      case CreateWatchRequest.WatcherId.Auto() -> {
        while (watchers.containsKey(nextId)) {
          nextId++;
        }
        yield nextId++;
      }
    };
  }

  /// Cancels a watcher. No events follow the response. Unknown IDs are silently ignored.
  public void cancel(long watchId) {
    loop.execute(
        this,
        () -> {
          Watcher watcher = watchers.get(watchId);
          if (watcher != null) {
            remove(watcher);
            sink.send(new WatchMessage.Canceled(watchId, loop.storeRevision()));
          }
        });
  }

  /// Responds to a create request with [WatchMessage.Denied].
  public void deny(String reason) {
    loop.execute(
        this,
        () ->
            sink.send(new WatchMessage.Denied(OptionalLong.empty(), reason, loop.storeRevision())));
  }

  /// Cancels each watcher for which `reason`, applied to its key range, returns a value. Those
  /// watchers receive [WatchMessage.Denied] and no further events.
  public void terminate(Function<KeyRange, Optional<String>> reason) {
    loop.execute(
        this,
        () ->
            List.copyOf(watchers.values())
                .forEach(watcher ->
                    reason
                        .apply(watcher.range())
                        .ifPresent(message -> terminate(watcher, message))));
  }

  /// Cancels a watcher, if it still exists, with [WatchMessage.Denied]. It receives no further
  /// events.
  public void terminate(long watchId, String reason) {
    loop.execute(
        this,
        () -> {
          Watcher watcher = watchers.get(watchId);
          if (watcher != null) {
            terminate(watcher, reason);
          }
        });
  }

  private void terminate(Watcher watcher, String reason) {
    remove(watcher);
    sink.send(new WatchMessage.Denied(OptionalLong.of(watcher.id()), reason, loop.storeRevision()));
  }

  private void remove(Watcher watcher) {
    watchers.remove(watcher.id());
    progressFloor.remove(watcher);
    groups.remove(watcher);
    rangeBytes -= sizeOf(watcher.range());
  }

  /// Estimates the heap used by this stream's watchers.
  public long heapBytes() {
    return (long) watchers.size() * WATCHER_BYTES + rangeBytes;
  }

  /// Estimates the heap that an additional watcher on `range` would use.
  public static long estimateHeapBytes(KeyRange range) {
    return WATCHER_BYTES + sizeOf(range);
  }

  /// Counts the bounds twice, since both the watcher and the index hold them.
  private static long sizeOf(KeyRange range) {
    return 2L * (range.start().size() + range.end().map(ByteString::size).orElse(0));
  }

  /// Returns a watcher's key range, or empty if the watcher does not exist.
  public Optional<KeyRange> watcherRange(long watchId) {
    return Optional.ofNullable(watchers.get(watchId)).map(Watcher::range);
  }

  public int watcherCount() {
    return watchers.size();
  }

  /// Returns how many revisions the slowest watchers are behind the store, or 0 if all are synced.
  public long lagRevisions() {
    long current = loop.latest().currentRevision();
    return groups.lagRevisions(groups.slowestFirst(current).getFirst(), current);
  }

  /// Returns up to `limit` watchers, from the groups that are furthest behind. Omits watchers that
  /// were canceled by a compaction.
  public List<WatcherLag> slowestWatchers(int limit) {
    long current = loop.latest().currentRevision();
    List<WatcherLag> slowest = new ArrayList<>();
    for (WatcherGroup group : groups.slowestFirst(current)) {
      long groupLag = groups.lagRevisions(group, current);
      for (Watcher watcher : group.sample(limit - slowest.size())) {
        long lag = Math.clamp(current + 1 - watcher.minRevision(), 0, groupLag);
        slowest.add(new WatcherLag(watcher.range(), lag));
      }
    }
    return slowest;
  }

  /// Sends a stream-wide progress notification if all watchers are synced. Otherwise the request is
  /// dropped, and the client must retry. A request that closely follows another one also starts or
  /// extends [EagerProgress].
  public void requestProgress() {
    loop.execute(
        this,
        () -> {
          loop.notifySyncedWatchers();
          sendProgress();
          loop.onProgressRequest(this);
        });
  }

  /// Records a progress request, and returns whether the previous one was less than `periodNanos`
  /// before it.
  boolean isRepeatedProgressRequest(long nowNanos, long periodNanos) {
    OptionalLong previous = progressRequestedNanos;
    progressRequestedNanos = OptionalLong.of(nowNanos);
    return previous.isPresent() && nowNanos - previous.getAsLong() < periodNanos;
  }

  /// Sends a notification that was not requested, if it is news and the client is reading.
  void offerProgress() {
    if (loop.syncedRevision() > reportedRevision && isReady()) {
      sendProgress();
    }
  }

  private void sendProgress() {
    long revision = loop.syncedRevision();
    if (groups.allCaughtUp() && progressFloor.allows(revision)) {
      reportedRevision = revision;
      sink.send(new WatchMessage.StreamProgress(revision));
    }
  }

  /// Called when the progress timer fires. Notifies each synced watcher that requested progress
  /// notifications and has received no events since the last tick. Does nothing if the stream is
  /// not ready.
  public void tick() {
    loop.execute(
        this,
        () -> {
          loop.notifySyncedWatchers();
          long revision = loop.syncedRevision();
          for (Watcher watcher : watchers.values()) {
            if (watcher.tick()
                && isReady()
                && groups.isCaughtUp(watcher)
                && watcher.progressFloor() <= revision) {
              sink.send(new WatchMessage.Progress(watcher.id(), revision));
            }
          }
        });
  }

  /// Called when the sink becomes ready again.
  public void onReady() {
    loop.execute(this, groups::onReady);
  }

  /// Closes the stream after the client disconnects. No further messages are sent.
  public void close() {
    loop.execute(
        this,
        () -> {
          closed = true;
          removeWatchers();
        });
  }

  /// A stream can have so many watchers that removing them all at once would stall the event loop.
  private void removeWatchers() {
    Iterator<Watcher> remaining = watchers.values().iterator();
    for (int i = 0; i < MAX_REMOVALS_PER_TASK && remaining.hasNext(); i++) {
      groups.remove(remaining.next());
      remaining.remove();
    }
    if (remaining.hasNext()) {
      loop.executeLater(this::removeWatchers);
    } else {
      groups.close();
      streamStats.close();
      loop.onStreamClosed(this);
    }
  }

  boolean isClosed() {
    return closed;
  }

  boolean isSynced() {
    return groups.isSynced();
  }

  boolean isReady() {
    return !closed && sink.isReady();
  }

  WatchSink.Owner owner() {
    return owner;
  }

  TenantShares shares() {
    return loop.shares();
  }

  boolean isWithinShare() {
    return !loop.shares().isExhausted(owner.tenant());
  }

  StreamWatcherGroups groups() {
    return groups;
  }

  /// Sends events. The stream must be ready.
  void deliver(WatchEventBatch batch, long headerRevision) {
    Watcher watcher = batch.watcher();
    loop.shares().charge(owner.tenant(), batch.eventBytes());
    if (batch.eventBytes() <= sink.maxListBytes()) {
      onEventsSent(watcher, batch.lastRevision(), batch.events().size());
      sink.send(new WatchMessage.Events(watcher.recipient(), headerRevision, batch.events()));
    } else {
      deliver(watcher, watcher.recipient(), headerRevision, batch.extent(), batch.events());
    }
  }

  /// Sends the events of a revision that is too large to buffer. The stream must be ready.
  void deliver(SizingPass.Result.Streamed match) {
    long revision = match.revision();
    var extent = new EventCursor.Extent(revision, revision, match.eventCount(), match.bytes());
    deliver(match.watcher(), match.watcher().recipientAt(revision), revision, extent, List.of());
  }

  private void deliver(
      Watcher watcher,
      WatchMessage.Recipient recipient,
      long headerRevision,
      EventCursor.Extent extent,
      List<EncodedEvent> matched) {
    onEventsSent(watcher, extent.lastRevision(), extent.count());
    EventCursor events = new EventCursor(loop, watcher, recipient.withPrevKv(), extent, matched);
    sink.send(new WatchMessage.ChunkedEvents(recipient, headerRevision, events));
  }

  private void onEventsSent(Watcher watcher, long lastRevision, long count) {
    watcher.onEventsSent(lastRevision);
    streamStats.recordSentEvents(count);
    if (watchers.size() == 1) {
      reportedRevision = lastRevision;
    }
  }

  /// Called when the watcher's next revision has been compacted.
  void onCompacted(Watcher watcher, long compacted) {
    groups.remove(watcher);
    progressFloor.remove(watcher);
    watcher.onCompacted();
    progressFloor.add(watcher);
    sink.send(new WatchMessage.Compacted(watcher.id(), compacted));
  }

  /// Updates the gauges.
  void updateStats() {
    streamStats.update(watchers.size(), groups.slowWatcherCount(), groups.pendingEventCount());
  }
}
