package io.kvorum.simulation.check;

import static io.kvorum.simulation.check.Violation.Guarantee.WATCH;

import io.kvorum.common.check.WatchChecker;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchCreateRequest.FilterType;
import io.kvorum.proto.mvcc.Event;
import java.util.List;

/// Follows one watch across streams, members and compactions, and has a [WatchChecker] compare what
/// it receives with the applied history.
public final class WatchModel implements WatchChecker.History<Event> {
  private final AppliedHistory history;
  private final WatchCreateRequest request;
  private WatchChecker<Event> checker;

  public WatchModel(AppliedHistory history, WatchCreateRequest request) {
    this.history = history;
    this.request = request;
    this.checker = startingAt(request.getStartRevision());
  }

  private WatchChecker<Event> startingAt(long revision) {
    return new WatchChecker<>(this, revision, what -> WATCH.check(false, "%s %s", request, what));
  }

  /// Returns the request that resumes the watch.
  public WatchCreateRequest resume() {
    return request.toBuilder().setStartRevision(checker.nextRevision()).build();
  }

  public void onCreated(long headerRevision) {
    if (checker.nextRevision() == 0) {
      checker = startingAt(headerRevision + 1);
    }
  }

  public void onEvents(List<Event> events) {
    checker.onEvents(events);
  }

  public void onProgress(long revision) {
    checker.onProgress(revision);
  }

  public void onCompacted(long compactedRevision) {
    WATCH.check(
        checker.nextRevision() < compactedRevision
            && compactedRevision <= history.compactedRevision(),
        "%s was compacted at %s, but the store at %s",
        resume(),
        compactedRevision,
        history.compactedRevision());
    checker = startingAt(compactedRevision);
  }

  /// Returns whether every event so far has arrived.
  public boolean isCaughtUp() {
    return checker.nextRevision() > 0 && checker.hasReached(history.revision());
  }

  @Override
  public List<Event> eventsAt(long revision) {
    WATCH.check(revision <= history.revision(), "%s got the future revision %s", request, revision);
    return history.store().eventsAt(revision).stream().filter(this::isWatched).toList();
  }

  private boolean isWatched(Event event) {
    FilterType filter =
        event.getType() == Event.EventType.PUT ? FilterType.NOPUT : FilterType.NODELETE;
    return ReferenceStore.contains(request.getKey(), request.getRangeEnd(), event.getKv().getKey())
        && !request.getFiltersList().contains(filter);
  }

  @Override
  public long revisionOf(Event event) {
    return event.getKv().getModRevision();
  }

  /// The previous key-value of a compacted event may be gone.
  @Override
  public boolean matches(Event committed, Event received) {
    boolean isCompacted = revisionOf(committed) <= history.compactedRevision();
    boolean hasPrevKv = request.getPrevKv() && (!isCompacted || received.hasPrevKv());
    return received.equals(hasPrevKv ? committed : committed.toBuilder().clearPrevKv().build());
  }
}
