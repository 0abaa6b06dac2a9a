package io.kvorum.common.check;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Checks that one watcher receives each event once, in order, and in whole revisions, and that no
/// progress notification overtakes an event.
///
/// @param <E> the type of an event
public final class WatchChecker<E> {
  private final History<E> history;
  private final Consumer<String> violations;
  private long nextRevision;

  /// The committed events that the watcher has asked for.
  public interface History<E> {
    /// Returns the events of a revision, in order.
    List<E> eventsAt(long revision);

    long revisionOf(E event);

    /// Returns whether the watcher may receive `received` for the committed event.
    default boolean matches(E committed, E received) {
      return committed.equals(received);
    }
  }

  public WatchChecker(History<E> history, long startRevision, Consumer<String> violations) {
    this.history = history;
    this.violations = violations;
    this.nextRevision = startRevision;
  }

  /// Returns the revision from which the watcher would resume.
  public long nextRevision() {
    return nextRevision;
  }

  /// Checks a response with at least one event, after its fragments have been reassembled.
  public void onEvents(List<E> received) {
    long last = history.revisionOf(received.getLast());
    List<E> pending = pendingUpTo(last);
    int same = 0;
    while (same < Math.min(pending.size(), received.size())
        && history.matches(pending.get(same), received.get(same))) {
      same++;
    }
    if (same < Math.max(pending.size(), received.size())) {
      violations.accept(
          "received %s instead of %s".formatted(describe(received, same), describe(pending, same)));
    }
    nextRevision = Math.max(nextRevision, last + 1);
  }

  /// Checks a claim that all events up to the revision have been sent.
  public void onProgress(long revision) {
    List<E> pending = pendingUpTo(revision);
    if (!pending.isEmpty()) {
      violations.accept("reached revision %d without %s".formatted(revision, pending.getFirst()));
    }
    nextRevision = Math.max(nextRevision, revision + 1);
  }

  /// Returns whether all events up to the revision have been received.
  public boolean hasReached(long revision) {
    return pendingUpTo(revision).isEmpty();
  }

  private List<E> pendingUpTo(long last) {
    List<E> pending = new ArrayList<>();
    for (long revision = nextRevision; revision <= last; revision++) {
      pending.addAll(history.eventsAt(revision));
    }
    return pending;
  }

  private String describe(List<E> events, int index) {
    return index < events.size() ? String.valueOf(events.get(index)) : "nothing";
  }
}
