package io.kvorum.e2e.nemesis;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/// The order of the faults. Every kind occurs once before any is repeated, except to overlap with
/// another.
final class FaultQueue {
  private final List<FaultKind> kinds;
  private final Deque<FaultKind> upcoming;
  private final Random random;

  /// Creates the queue.
  ///
  /// @param upcoming the kinds to inject first; the following run continues with the remainder
  FaultQueue(Collection<FaultKind> kinds, Deque<FaultKind> upcoming, SplittableRandom random) {
    this.kinds = kinds.stream().sorted().toList();
    this.upcoming = upcoming;
    this.random = new Random(random.nextLong());
  }

  FaultKind next() {
    if (upcoming.isEmpty()) {
      upcoming.addAll(shuffled());
    }
    return upcoming.removeFirst();
  }

  /// Returns the next kind that is allowed, or empty if none is.
  Optional<FaultKind> next(Predicate<FaultKind> isAllowed) {
    Optional<FaultKind> due = upcoming.stream().filter(isAllowed).findFirst();
    due.ifPresent(upcoming::remove);
    return due.or(() -> shuffled().stream().filter(isAllowed).findFirst());
  }

  private List<FaultKind> shuffled() {
    List<FaultKind> shuffled = new ArrayList<>(kinds);
    Collections.shuffle(shuffled, random);
    return shuffled;
  }
}
