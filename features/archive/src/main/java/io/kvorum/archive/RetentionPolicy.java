package io.kvorum.archive;

import static java.util.Objects.requireNonNull;

import io.kvorum.archive.ArchiveObject.Base;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Decides which base supersedes the earlier objects. Ages are measured from when this process has
/// first listed a base, so that no wrong clock can shorten them. Not thread-safe.
final class RetentionPolicy {
  private final Archiver.Config config;
  private final Map<Base, Long> firstListedNanos = new HashMap<>();

  RetentionPolicy(Archiver.Config config) {
    this.config = config;
  }

  /// Returns the oldest base to keep, if any is old enough to supersede the others.
  ///
  /// @param bases all bases that are not truncated, in order
  Optional<Base> findOldestKept(List<Base> bases, long nowNanos) {
    firstListedNanos.keySet().retainAll(new HashSet<>(bases));
    bases.forEach(base -> firstListedNanos.putIfAbsent(base, nowNanos));
    return bases.reversed().stream()
        .skip(config.retainedBases() - 1L)
        .filter(
            base ->
                Duration.ofNanos(nowNanos - requireNonNull(firstListedNanos.get(base)))
                        .compareTo(config.minAge())
                    >= 0)
        .findFirst();
  }
}
