package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.watch.Cohort.Activity;
import io.kvorum.mvcc.watch.Survey.Found;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executor;

/// Advances an event loop's watcher groups past revisions that are too large to buffer.
///
/// ```
/// arrive ──▶ sizing pass ──few events───▶ buffer and send normally ────┐
///    ▲            └────────many events──▶ wait for a slot ──▶ stream ──┤
///    └───────────────a watcher still has undelivered events────────────┴─▶ next revision
/// ```
///
/// One sizing pass serves all waiting groups. A group stays at the revision until all its watchers
/// have received their events, which each watcher tracks through its own next revision.
final class LargeRevisions {
  private static final long NONE = 0;

  private final HistoryReads history;
  private final WatchLimits.Large limits;
  private final Executor loop;
  private final CatchUp catchUp;
  private final List<Cohort> unsurveyed = new ArrayList<>();
  private final Set<Cohort> waitingForTurn = new LinkedHashSet<>();
  private boolean surveying;
  private int deliveries;
  private long newest = NONE;

  /// @param catchUp advances the groups, and calls [#survey()] at the end of each run
  LargeRevisions(HistoryReads history, WatchLimits.Large limits, Executor loop, CatchUp catchUp) {
    this.history = history;
    this.limits = limits;
    this.loop = loop;
    this.catchUp = catchUp;
  }

  /// Returns whether `revision` is known to be too large. Only the most recent such revision is
  /// cached, since most groups reach the same one.
  boolean isKnown(long revision) {
    return revision == newest;
  }

  /// Advances `cohort` by one step. It must be positioned at a large revision and have no pending
  /// events.
  void arrive(Cohort cohort) {
    newest = cohort.position();
    List<Watcher> untold = untold(cohort);
    if (untold.isEmpty()) {
      cohort.skipTo(cohort.position() + 1);
      catchUp.wake(cohort);
      return;
    }
    for (Watcher watcher : untold) {
      Optional<Found.Many> many = watcher.manyAt(cohort.position());
      if (many.isPresent()) {
        deliver(cohort, many.get());
        return;
      }
    }
    cohort.activity(Activity.READING);
    unsurveyed.add(cohort);
    catchUp.takeTurn();
  }

  private static List<Watcher> untold(Cohort cohort) {
    List<Watcher> untold = new ArrayList<>(cohort.stream().watchersOf(cohort));
    untold.removeIf(watcher -> watcher.next() > cohort.position());
    return untold;
  }

  /// Starts a sizing pass for all groups waiting at the same revision, unless one is in progress.
  void survey() {
    unsurveyed.removeIf(cohort -> cohort.activity() == Activity.RETIRED);
    if (surveying || unsurveyed.isEmpty()) {
      return;
    }
    surveying = true;
    Survey survey = new Survey(unsurveyed.getFirst().position(), limits);
    List<Cohort> surveyed = new ArrayList<>();
    for (Cohort cohort : unsurveyed) {
      if (cohort.position() == survey.revision()) {
        surveyed.add(cohort);
        untold(cohort).forEach(survey::add);
      }
    }
    unsurveyed.removeAll(surveyed);
    history.pass(survey, loop, overtakenBy -> finished(survey, surveyed, overtakenBy));
  }

  private void finished(Survey survey, List<Cohort> surveyed, OptionalLong overtakenBy) {
    surveying = false;
    if (overtakenBy.isEmpty()) {
      survey.forEach((watcher, found) -> take(survey.revision(), watcher, found));
    }
    for (Cohort cohort : surveyed) {
      if (cohort.activity() == Activity.READING) {
        overtakenBy.ifPresent(compacted -> catchUp.overtaken(cohort, compacted));
      }
      goOn(cohort);
    }
    catchUp.takeTurn();
  }

  private static void take(long revision, Watcher watcher, Found found) {
    Cohort cohort = watcher.cohort();
    if (cohort == null || cohort.position() != revision || watcher.next() > revision) {
      return;
    }
    switch (found) {
      case Found.Nothing() -> watcher.raiseNext(revision + 1);
      case Found.Few(Delivery delivery, long heapBytes) -> cohort.keep(delivery, heapBytes);
      case Found.Many many -> watcher.getsMany(many);
      case Found.LeftOut() -> {}
    }
  }

  private void deliver(Cohort cohort, Found.Many found) {
    if (deliveries == limits.deliveries()) {
      waitingForTurn.add(cohort);
      return;
    }
    deliveries++;
    cohort.activity(Activity.READING);
    cohort.stream().reserve();
    history.open(
        found,
        limits.pieceBytes(),
        loop,
        opening -> opened(cohort, found.watcher(), opening),
        this::ended);
  }

  private void opened(Cohort cohort, Watcher watcher, HistoryReads.Opening opening) {
    WatchStream stream = cohort.stream();
    switch (opening) {
      case HistoryReads.Opening.Opened(LargeEvents events) -> {
        if (watcher.cohort() == cohort) {
          stream.deliver(watcher, events);
        } else {
          events.close();
        }
      }
      case HistoryReads.Opening.Overtaken(long compacted) -> {
        ended();
        if (cohort.activity() == Activity.READING) {
          catchUp.overtaken(cohort, compacted);
        }
      }
    }
    stream.release();
    goOn(cohort);
  }

  private void ended() {
    deliveries--;
    List<Cohort> others = List.copyOf(waitingForTurn);
    waitingForTurn.clear();
    others.forEach(catchUp::wake);
  }

  private void goOn(Cohort cohort) {
    if (cohort.activity() == Activity.READING) {
      cohort.activity(Activity.IDLE);
      catchUp.wake(cohort);
    }
  }
}
