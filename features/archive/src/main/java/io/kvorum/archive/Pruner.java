package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.raft.recovery.TermHistory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// Decides from a listing which objects have expired, and deletes them in the background. Not
/// thread-safe.
final class Pruner {
  private final Archiver.Config config;
  private final Archiver.Sources sources;
  private final BaseAges ages;
  private final WorkRunner runner;
  private final RetrySchedule prunes;

  Pruner(
      Archiver.Config config,
      Archiver.Sources sources,
      BaseAges ages,
      WorkRunner runner,
      RetrySchedule prunes) {
    this.config = config;
    this.sources = sources;
    this.ages = ages;
    this.runner = runner;
    this.prunes = prunes;
  }

  void onListing(TimelineWriter timeline, Timeline recent) {
    ages.onListing(recent.bases(), now());
    Optional<Base> oldestKept =
        config
            .retention()
            .findOldestKept(
                config.schedule(),
                recent.bases().reversed(),
                base -> ages.ageOf(base, now()),
                ages::isOwn);
    if (oldestKept.isPresent() && sources.settings().get().allowsPruning()) {
      prune(timeline, recent, oldestKept.get());
    }
  }

  /// Starts to delete this cluster's objects before `oldestKept`, if any of them is a base.
  ///
  /// Another cluster's objects must survive, because they may be its only backup. An object is
  /// known to be this cluster's if its position [is in][LogPosition#isIn] the term history. But
  /// that history covers only the latest terms, and older objects have to be pruned too. Such an
  /// object is deleted on weaker evidence: it [does not contradict][LogPosition#canPrecede] the
  /// history, and the listing is complete and shows [no sign][Timeline#isLinear] of a second
  /// history.
  private void prune(TimelineWriter timeline, Timeline recent, Base oldestKept) {
    TermHistory history = sources.history().get();
    boolean isLinear = recent.objects().size() < TimelineWriter.MAX_LISTED && recent.isLinear();
    Predicate<LogPosition> isOwn = it -> it.isIn(history) || (isLinear && it.canPrecede(history));
    List<ArchiveObject> expired =
        recent.objects().stream()
            .takeWhile(it -> !it.equals(oldestKept))
            .filter(it -> it instanceof Base && isOwn.test(it.position()))
            .toList();
    if (expired.isEmpty()) {
      prunes.onSuccess(now(), Duration.ZERO);
    } else {
      runner.startIfDue(
          prunes,
          () -> {
            timeline.prune(expired, oldestKept, isOwn);
            return () -> {};
          });
    }
  }

  private long now() {
    return sources.nanoClock().getAsLong();
  }
}
