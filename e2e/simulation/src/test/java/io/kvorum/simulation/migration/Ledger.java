package io.kvorum.simulation.migration;

import static java.util.Objects.requireNonNull;

import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.proto.standby.StandbyStatus;
import io.kvorum.simulation.migration.Platform.Job;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// The oracles. They compare what clients have seen with what was really done to the clusters, and
/// throw an [AssertionError] for a violation. Thread-safe.
///
/// Every write adds one new key, so the keys of a cluster, in the order of their revisions, are its
/// whole history.
final class Ledger {
  /// Each forced promotion adds another multiple of this to the revision.
  static final long FORCE_BUMP = 1_000_000_000;

  /// Each unconfirmed commit adds another multiple of this. Together, they stay below
  /// [#FORCE_BUMP], because they excuse less than a forced promotion does.
  static final long UNCONFIRMED_BUMP = 10_000;

  /// How long a standby may take to notice that another has taken its source's place.
  private static final long SUPERSEDED_MILLIS = 15_000;

  /// Allows for the clocks' drift.
  private static final long LAG_ERROR_MILLIS = 500;

  private static final long NEVER = Long.MAX_VALUE;

  private final Platform platform;
  private final Map<String, Write> writes = new LinkedHashMap<>();
  private final Map<Long, Write> writesByRevision = new HashMap<>();
  private final List<Promotion> promotions = new ArrayList<>();
  private boolean hasForced;
  private final Map<Site, Long> disarmedMillis = new HashMap<>();
  private final Map<Site, Set<Long>> activeFences = new HashMap<>();
  private final Map<Site, Integer> raisedFences = new HashMap<>();
  private final Set<Excuse> usedExcuses = EnumSet.noneOf(Excuse.class);

  /// The only reasons for which a write may be lost.
  private enum Excuse {
    DESTROYED_OR_UNDETECTABLY_ROLLED_BACK,
    ETCD_DIVERGED_ON_DAMAGED_DISKS,
    FORCED_PROMOTION,
    LATE_CHANGES_DISCARDED,
    AUTO_RESYNC,
    FENCE_REMOVED_AFTER_CONFIRMATION
  }

  private static final class Write {
    final String key;
    final Site site;
    final long sentMillis;
    final Map<Site, Long> firstSeenMillis = new HashMap<>();
    long acknowledgedMillis = NEVER;
    long revision; // 0 until it has been seen
    String predecessor = "";

    Write(String key, Site site, long sentMillis) {
      this.key = key;
      this.site = site;
      this.sentMillis = sentMillis;
    }

    @Override
    public String toString() {
      return "%s (revision %d, sent to %s at %d ms)".formatted(key, revision, site, sentMillis);
    }
  }

  /// A run of `kvorum promote`.
  ///
  /// @param cutoverMillis when its cutover succeeded, before which it cannot confirm the fence
  record Promotion(Site standby, Job command, AtomicLong cutoverMillis) {}

  Ledger(Platform platform) {
    this.platform = platform;
  }

  /// Returns the key for a write that is about to be sent.
  synchronized String newWrite(Site site) {
    String key = "w" + writes.size();
    writes.put(key, new Write(key, site, platform.nowMillis()));
    return key;
  }

  /// A restore skips as many revisions as a forced promotion, but excuses nothing by that.
  synchronized void onForcedPromotion() {
    hasForced = true;
  }

  synchronized void onPromotion(Promotion promotion) {
    promotions.add(promotion);
  }

  /// Records the latest time at which an operator's `alarm disarm` can take effect.
  synchronized void onDisarm(Site site, long latestMillis) {
    disarmedMillis.put(site, latestMillis);
  }

  synchronized boolean hasAcknowledgedSince(long millis) {
    return writes.values().stream()
        .anyMatch(it -> it.sentMillis >= millis && it.acknowledgedMillis != NEVER);
  }

  /// Checks that a cluster, standby or not, still has all that it has served, and returns its keys.
  synchronized Set<String> checkRead(Site site, long sentMillis, List<KeyValue> contents) {
    Set<String> keys = checkHistory(site, contents);
    for (Write write : writes.values()) {
      if (write.firstSeenMillis.getOrDefault(site, NEVER) < sentMillis
          && !keys.contains(write.key)) {
        require(findExcuse(site, write), () -> "LOST_WRITE: " + site + " no longer has " + write);
      }
    }
    return keys;
  }

  /// Checks that an acknowledged write follows all earlier ones, whichever cluster has taken them.
  synchronized void checkWrite(String key, Set<String> keys) {
    Write write = get(key);
    write.acknowledgedMillis = platform.nowMillis();
    for (Write earlier : writes.values()) {
      if (earlier.acknowledgedMillis < write.sentMillis && !keys.contains(earlier.key)) {
        require(
            findExcuse(earlier, write.site, write.revision),
            () -> "TWO_PRIMARIES: " + write + " was accepted without " + earlier);
      }
    }
  }

  /// Checks that a standby of which `doctor` has approved is no further behind than it has said.
  ///
  /// @param keys as read afterward
  synchronized void checkHealthy(
      Site site, long sentMillis, StandbyStatus status, Set<String> keys) {
    long caughtUpMillis = sentMillis - status.getProgress().getLagMillis();
    for (Write write : writes.values()) {
      boolean isFromSource = site.source().equals(Optional.of(write.site));
      if (write.acknowledgedMillis
              < caughtUpMillis - (isFromSource ? LAG_ERROR_MILLIS : SUPERSEDED_MILLIS)
          && (write.revision > status.getRevision() || !keys.contains(write.key))) {
        require(
            findExcuse(write, site, status.getRevision()),
            () ->
                "FALSE_DOCTOR: %s claims to be current as of %d ms, but lacks %s"
                    .formatted(site, caughtUpMillis, write));
      }
    }
  }

  /// Checks that no more fences have appeared than commands have announced.
  synchronized void checkFences(Site source, Set<Long> active) {
    Set<Long> before = activeFences.getOrDefault(source, Set.of());
    activeFences.put(source, active);
    int raised =
        raisedFences.merge(
            source, (int) active.stream().filter(id -> !before.contains(id)).count(), Integer::sum);
    long announced =
        promotions.stream()
            .filter(it -> it.standby().source().equals(Optional.of(source)))
            .filter(it -> it.command().output().contains("fencing the source"))
            .count();
    if (raised > announced && !source.isDamagedSince(0)) {
      throw new AssertionError(
          "UNREQUESTED_FENCE: %d commands have fenced %s %d times"
              .formatted(announced, source, raised));
    }
  }

  /// Checks that no two histories have been spliced, and that each revision has one meaning.
  private Set<String> checkHistory(Site site, List<KeyValue> contents) {
    Set<String> keys = new HashSet<>();
    String predecessor = "";
    for (KeyValue entry :
        contents.stream().sorted(Comparator.comparingLong(KeyValue::getModRevision)).toList()) {
      Write write = get(entry.getKey().toStringUtf8());
      if (write.revision == 0) {
        write.revision = entry.getModRevision();
        write.predecessor = predecessor;
        checkRevisionIsNew(write);
      } else if (write.revision != entry.getModRevision()
          || !write.predecessor.equals(predecessor)) {
        String found =
            "%s has it at revision %d after %s"
                .formatted(site, entry.getModRevision(), predecessor);
        require(
            findDivergence(write.site),
            () ->
                "SPLICED_HISTORY: %s followed %s, but %s"
                    .formatted(write, write.predecessor, found));
      }
      write.firstSeenMillis.putIfAbsent(site, platform.nowMillis());
      keys.add(write.key);
      predecessor = write.key;
    }
    return keys;
  }

  private void checkRevisionIsNew(Write write) {
    Write other = writesByRevision.put(write.revision, write);
    if (other != null) {
      require(
          findExcuse(other, write.site, write.revision)
              .or(() -> findExcuse(write, other.site, other.revision)),
          () -> "REUSED_REVISION: " + other + " and " + write);
    }
  }

  /// Returns why a site may have dropped a write that it once had.
  private static Optional<Excuse> findExcuse(Site site, Write write) {
    if (site.mayHaveLost(write.key, write.sentMillis)) {
      return Optional.of(Excuse.DESTROYED_OR_UNDETECTABLY_ROLLED_BACK);
    }
    return site.source()
        .filter(_ -> site.isSet("standby-auto-resync"))
        .flatMap(source -> findExcuse(source, write))
        .map(_ -> Excuse.AUTO_RESYNC)
        .or(() -> findDivergence(site));
  }

  /// Returns why a site may have reached a revision without a write.
  private Optional<Excuse> findExcuse(Write write, Site site, long revision) {
    if (write.site.mayHaveLost(write.key, write.sentMillis)) {
      return Optional.of(Excuse.DESTROYED_OR_UNDETECTABLY_ROLLED_BACK);
    }
    if (hasForced && write.revision / FORCE_BUMP != revision / FORCE_BUMP) {
      return Optional.of(Excuse.FORCED_PROMOTION);
    }
    boolean isBumped = write.revision / UNCONFIRMED_BUMP != revision / UNCONFIRMED_BUMP;
    return promotions.stream()
        .filter(it ->
            write.site.lineage().anyMatch(it.standby()::equals)
                != site.lineage().anyMatch(it.standby()::equals))
        .flatMap(promotion -> findExcuse(promotion, isBumped).stream())
        .findFirst()
        .or(() -> findDivergence(write.site))
        .or(() -> findDivergence(site));
  }

  private static Optional<Excuse> findDivergence(Site site) {
    return Optional.of(Excuse.ETCD_DIVERGED_ON_DAMAGED_DISKS).filter(_ -> site.mayHaveDiverged());
  }

  /// Returns why both a promoted standby and its source may have taken writes.
  ///
  /// @param isBumped whether a bump separates their revisions, without which no flag is an excuse
  private Optional<Excuse> findExcuse(Promotion promotion, boolean isBumped) {
    String output = promotion.command().output();
    if (isBumped
        && output.contains("discarding any changes")
        && isUnfencedSince(promotion.standby(), 0)) {
      return Optional.of(Excuse.LATE_CHANGES_DISCARDED);
    }
    return Optional.of(Excuse.FENCE_REMOVED_AFTER_CONFIRMATION)
        .filter(_ -> isUnfencedSince(promotion.standby(), promotion.cutoverMillis().get()));
  }

  /// A standby that has forgotten its promotion can lift the fence too.
  private boolean isUnfencedSince(Site standby, long millis) {
    Site source = standby.source().orElseThrow();
    return disarmedMillis.getOrDefault(source, -1L) >= millis
        || source.isDamagedSince(millis)
        || standby.isDamagedSince(millis);
  }

  private void require(Optional<Excuse> excuse, Supplier<String> violation) {
    if (usedExcuses.add(excuse.orElseThrow(() -> new AssertionError(violation.get())))) {
      platform.record("run with a loss: " + excuse.orElseThrow(), violation.get());
    }
  }

  private Write get(String key) {
    return requireNonNull(writes.get(key));
  }
}
