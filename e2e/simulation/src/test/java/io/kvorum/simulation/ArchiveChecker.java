package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.ARCHIVE;
import static java.util.Objects.requireNonNull;

import io.kvorum.archive.ArchiveException;
import io.kvorum.archive.ArchiveObject;
import io.kvorum.archive.Timeline;
import io.kvorum.simulation.migration.Platform;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;

/// The oracles for a shared archive. Every revision adds one new key, so a cluster's keys are its
/// history.
final class ArchiveChecker {
  /// A writer lists the archive every four seconds, and its requests take time.
  static final long MAX_NOTICE_MILLIS = 7_000;

  static final long MIN_AGE_MILLIS = 30_000;
  static final String ALL_KEYS = "AB";

  private final Platform platform;
  private final SimulatedArchive archive;
  private final Map<String, Long> sentMillis = new HashMap<>();
  private final Map<String, NavigableMap<Long, String>> historyByLastKey = new HashMap<>();
  private final Map<String, Long> firstListedMillis = new HashMap<>();

  ArchiveChecker(Platform platform, SimulatedArchive archive) {
    this.platform = platform;
    this.archive = archive;
  }

  String newKey() {
    String key = "w" + sentMillis.size();
    sentMillis.put(key, platform.nowMillis());
    return key;
  }

  /// Adds what a cluster has served to the model.
  void onServed(NavigableMap<Long, String> keys) {
    keys.forEach((revision, key) ->
        historyByLastKey.computeIfAbsent(key, _ -> keys.headMap(revision, true)));
  }

  /// Restores a random revision or time of a random timeline, which either fails or is right.
  ///
  /// @param hasTrueClocks whether no clock has ever been wrong
  void checkAnyRestore(boolean hasTrueClocks) throws IOException {
    List<Timeline> timelines = archive.timelines();
    if (timelines.isEmpty()) {
      return;
    }
    Timeline timeline = platform.anyOf(timelines);
    long millis = platform.chance(0.5) ? platform.random().nextLong(platform.nowMillis()) : -1;
    try {
      Timeline.Point point =
          millis < 0
              ? timeline.endOf(1 + platform.random().nextLong(timeline.lastRevision()))
              : archive
                  .reader(ALL_KEYS)
                  .times()
                  .pointAt(timeline, Instant.now().minusMillis(platform.nowMillis() - millis));
      NavigableMap<Long, String> keys = archive.restore(timeline, point, ALL_KEYS);
      platform.record("restored a random point", timeline.fullName() + " " + point);
      ARCHIVE.check(keys.size() == point.revision() - 1, "revision %s has %s", point, keys);
      if (!keys.isEmpty()) {
        String last = keys.lastEntry().getValue();
        ARCHIVE.check(
            keys.equals(historyByLastKey.getOrDefault(last, keys)), "no cluster has had %s", keys);
        ARCHIVE.check(
            millis < 0 || !hasTrueClocks || requireNonNull(sentMillis.get(last)) <= millis + 1,
            "%s at %s ms has the later write %s",
            timeline.fullName(),
            millis,
            last);
      }
    } catch (IOException e) {
      platform.record("a random point cannot be restored", String.valueOf(e.getMessage()));
    }
  }

  /// Checks that a cluster's latest point outlasts the minimum age, unless the operator interferes.
  void checkSurvives(NavigableMap<Long, String> keys, long verifiedMillis) throws IOException {
    platform.sleep(MIN_AGE_MILLIS - MAX_NOTICE_MILLIS);
    for (Timeline timeline : archive.timelines()) {
      try {
        if (archive
            .restore(timeline, new Timeline.Point(keys.size() + 1L, 0), ALL_KEYS)
            .equals(keys)) {
          platform.record("a point has survived", "");
          return;
        }
      } catch (ArchiveException _) {
        // Another timeline may have it.
      }
    }
    ARCHIVE.check(
        !archive.isUntouchedSince(verifiedMillis),
        "revision %s, as of %s ms, was destroyed",
        keys.size() + 1,
        verifiedMillis);
  }

  /// Checks that no plaintext has arrived where a writer has had time to see ciphertext.
  void checkNoPlaintextFollows() throws IOException {
    long noticedMillis = platform.nowMillis() - MAX_NOTICE_MILLIS;
    for (Timeline timeline : archive.timelines()) {
      boolean isEncrypted = false;
      for (ArchiveObject object : timeline.objects()) {
        Long listedMillis =
            firstListedMillis.putIfAbsent(timeline.pathOf(object), platform.nowMillis());
        if (object.content().isEncrypted()) {
          isEncrypted |= listedMillis != null && listedMillis < noticedMillis;
        } else if (listedMillis == null && archive.isUntouchedSince(noticedMillis)) {
          ARCHIVE.check(!isEncrypted, "plaintext follows ciphertext: %s", timeline.pathOf(object));
        }
      }
    }
  }
}
