package io.kvorum.simulation.check;

import static io.kvorum.simulation.check.Violation.Guarantee.WATCH;

import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchCreateRequest.FilterType;
import io.kvorum.proto.mvcc.Event;
import java.util.ArrayList;
import java.util.List;

/// Follows one watch across streams and members. It must get each event once, in order, and in
/// whole revisions, or a compaction notice, and no progress notification may overtake an event.
public final class WatchChecker {
  private final AppliedHistory history;
  private final WatchCreateRequest request;
  private long nextRevision;

  public WatchChecker(AppliedHistory history, WatchCreateRequest request) {
    this.history = history;
    this.request = request;
    this.nextRevision = request.getStartRevision();
  }

  /// Returns the request that resumes the watch.
  public WatchCreateRequest resume() {
    return request.toBuilder().setStartRevision(nextRevision).build();
  }

  public void onCreated(long headerRevision) {
    if (nextRevision == 0) {
      nextRevision = headerRevision + 1;
    }
  }

  public void onEvents(List<Event> events) {
    long last = events.getLast().getKv().getModRevision();
    List<Event> expected = pendingUpTo(last);
    for (int i = 0; i < Math.min(events.size(), expected.size()); i++) {
      Event event = expected.get(i);
      boolean isCompacted = event.getKv().getModRevision() <= history.compactedRevision();
      if (!request.getPrevKv() || (isCompacted && !events.get(i).hasPrevKv())) {
        expected.set(i, event.toBuilder().clearPrevKv().build());
      }
    }
    WATCH.check(events.equals(expected), "%s got %s instead of %s", resume(), events, expected);
    nextRevision = last + 1;
  }

  public void onProgress(long revision) {
    List<Event> overtaken = pendingUpTo(revision);
    WATCH.check(
        overtaken.isEmpty(), "%s got progress to %s before %s", resume(), revision, overtaken);
    nextRevision = Math.max(nextRevision, revision + 1);
  }

  public void onCompacted(long compactedRevision) {
    WATCH.check(
        nextRevision < compactedRevision && compactedRevision <= history.compactedRevision(),
        "%s was compacted at %s, but the store at %s",
        resume(),
        compactedRevision,
        history.compactedRevision());
    nextRevision = compactedRevision;
  }

  /// Returns whether every event so far has arrived.
  public boolean isCaughtUp() {
    return nextRevision > 0 && pendingUpTo(history.revision()).isEmpty();
  }

  private List<Event> pendingUpTo(long last) {
    WATCH.check(last <= history.revision(), "%s got the future revision %s", resume(), last);
    List<Event> pending = new ArrayList<>();
    for (long revision = nextRevision; revision <= last; revision++) {
      for (Event event : history.store().eventsAt(revision)) {
        FilterType filter =
            event.getType() == Event.EventType.PUT ? FilterType.NOPUT : FilterType.NODELETE;
        if (ReferenceStore.contains(request.getKey(), request.getRangeEnd(), event.getKv().getKey())
            && !request.getFiltersList().contains(filter)) {
          pending.add(event);
        }
      }
    }
    return pending;
  }
}
