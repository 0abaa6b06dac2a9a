package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/// Decides which bases have expired.
///
/// @param bases the number of bases to keep, from `--archive-keep`
/// @param minAge how long a base must have existed before the objects that precede it may be pruned
record Retention(int bases, Duration minAge) {
  /// Returns the oldest base to keep, or empty if nothing may be pruned yet. The objects before
  /// that base have expired.
  ///
  /// The result is the newest base that meets three conditions:
  ///
  /// 1. It and the later bases [are enough][#isEnough].
  /// 2. Its [age][BaseAges] is at least `--archive-min-age`, so that a burst of new bases cannot
  ///    wipe out the recent past.
  /// 3. It is no newer than some base of that age that this member has written itself. Anyone who
  ///    can add objects can forge the name of a base, and a member cannot read an encrypted base to
  ///    check it, so only its own are known to be real.
  ///
  /// For example, take hourly bases, `--archive-keep 3`, and `--archive-min-age 6h`. The count
  /// alone would keep two hours of history, but the result is the base that is six hours old. If
  /// this member last wrote a base nine hours ago, and another leader wrote the later ones, the
  /// result is the base that is nine hours old.
  Optional<Base> findOldestKept(
      BaseSchedule schedule,
      List<Base> newestFirst,
      Function<Base, Duration> ages,
      Predicate<Base> isOwn) {
    boolean hasOwn = false;
    for (int i = 0; i < newestFirst.size(); i++) {
      Base base = newestFirst.get(i);
      Duration age = ages.apply(base);
      if (age.compareTo(minAge) >= 0) {
        hasOwn |= isOwn.test(base);
        if (hasOwn && isEnough(i + 1, age, schedule)) {
          return Optional.of(base);
        }
      }
    }
    return Optional.empty();
  }

  /// Returns whether it suffices to keep `count` bases, of which the oldest has this age.
  ///
  /// A schedule that follows the changes leaves bases out. Fewer then suffice, if they reach back
  /// as far as the full number would. But one never does: it could be damaged.
  private boolean isEnough(int count, Duration age, BaseSchedule schedule) {
    return count >= bases
        || (!schedule.isFixed()
            && count >= 2
            && age.compareTo(schedule.minInterval().multipliedBy(bases - 1)) >= 0);
  }
}
