package io.kvorum.archive;

import io.kvorum.common.Digests;
import io.kvorum.common.ErrorMessages;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reads back the objects that a restore of the latest point needs, and compares each with the
/// checksum in its name. A listing shows that an object is missing or truncated, but not that its
/// bytes have changed. The checksum covers the stored bytes, so this needs no private key.
///
/// A request that fails says nothing about the object. It is logged, but does not count as a
/// failure of the archive: a bucket's policy may allow the members only to write, and any outage
/// shows in the listings too.
///
/// Not thread-safe. The objects are read by one background task at a time, so that they delay
/// neither the segments nor a base.
final class ArchiveScrubber {
  private static final Logger log = LoggerFactory.getLogger(ArchiveScrubber.class);

  /// The time from the first listing of an object to its first read. Most segments have been merged
  /// by then, and need not be read at all.
  private static final Duration FIRST_READ_DELAY = SegmentWriter.MERGE_INTERVAL.multipliedBy(2);

  /// The time between reads of an object. It leaves a quarter of an hour to write a base.
  private static final Duration READ_INTERVAL = Duration.ofMinutes(45);

  /// A larger object, usually a base, waits one [#READ_INTERVAL] for each such part of it.
  /// Otherwise, reading a large store's base would move as much data as writing one every hour.
  private static final long BYTES_PER_INTERVAL = 1L << 30;

  /// Limits the time between reads to a day.
  private static final long MAX_INTERVALS = 32;

  /// The time between the starts of two tasks, at least.
  private static final Duration TASK_INTERVAL = Duration.ofMinutes(1);

  private static final Duration LOG_INTERVAL = Duration.ofHours(1);
  private static final int BUFFER_BYTES = 128 << 10;

  private final ObjectStore store;
  private final LongSupplier nanoClock;
  private final Executor executor;

  /// The objects of the latest plan, by their paths.
  private NavigableMap<String, Scheduled> schedule = new TreeMap<>();

  /// The paths of the listed objects that have been found damaged.
  private final Set<String> damaged = new HashSet<>();

  private Optional<CompletableFuture<List<Outcome>>> task = Optional.empty();
  private long taskNanos;
  private OptionalLong loggedNanos = OptionalLong.empty();

  private record Scheduled(String path, ArchiveObject.Content content, long dueNanos) {
    /// Returns the next read after one that began at this time.
    Scheduled after(Outcome outcome, long nanos) {
      long intervals = Math.min(MAX_INTERVALS, Math.ceilDiv(content.bytes(), BYTES_PER_INTERVAL));
      Duration delay =
          outcome.failure().isPresent() ? FIRST_READ_DELAY : READ_INTERVAL.multipliedBy(intervals);
      return new Scheduled(path, content, nanos + delay.toNanos());
    }
  }

  /// @param failure why the object could not be checked, in which case it is not damaged
  private record Outcome(String path, boolean isDamaged, Optional<IOException> failure) {}

  ArchiveScrubber(ObjectStore store, LongSupplier nanoClock, Executor executor) {
    this.store = store;
    this.nanoClock = nanoClock;
    this.executor = executor;
    this.taskNanos = nanoClock.getAsLong();
  }

  /// Replaces the objects to read with those of `latest`.
  void onListing(Timeline recent, Optional<Timeline.Plan> latest) {
    long dueNanos = nanoClock.getAsLong() + FIRST_READ_DELAY.toNanos();
    NavigableMap<String, Scheduled> next = new TreeMap<>();
    for (ArchiveObject object : latest.stream().flatMap(Timeline.Plan::objects).toList()) {
      String path = recent.pathOf(object);
      next.put(path, schedule.getOrDefault(path, new Scheduled(path, object.content(), dueNanos)));
    }
    schedule = next;
    if (!damaged.isEmpty()) {
      damaged.retainAll(recent.objects().stream().map(recent::pathOf).collect(Collectors.toSet()));
    }
  }

  /// Returns whether none of a plan's objects has been found damaged.
  boolean isIntact(Timeline.Plan plan) {
    return damaged.isEmpty()
        || plan.objects().map(plan.timeline()::pathOf).noneMatch(damaged::contains);
  }

  /// Returns a listing in which the damaged objects count as missing.
  Timeline markDamage(Timeline recent) {
    return damaged.isEmpty()
        ? recent
        : recent.withUnusable(object -> damaged.contains(recent.pathOf(object)));
  }

  /// Starts to read the objects that are due, or collects the results.
  ///
  /// @return the path of an object that has just been found damaged
  Optional<String> poll() {
    long now = nanoClock.getAsLong();
    if (task.isEmpty() && now - taskNanos >= TASK_INTERVAL.toNanos()) {
      taskNanos = now;
      // The smallest come first, so that a base does not keep the segments waiting.
      List<Scheduled> due =
          schedule.values().stream()
              .filter(it -> now - it.dueNanos() >= 0 && !damaged.contains(it.path()))
              .sorted(Comparator.comparingLong(it -> it.content().bytes()))
              .toList();
      if (!due.isEmpty()) {
        task = Optional.of(CompletableFuture.supplyAsync(() -> checkAll(due), executor));
      }
    }
    if (task.filter(CompletableFuture::isDone).isEmpty()) {
      return Optional.empty();
    }
    List<Outcome> outcomes = task.orElseThrow().join();
    task = Optional.empty();
    for (Outcome outcome : outcomes) {
      schedule.computeIfPresent(outcome.path(), (path, it) -> it.after(outcome, taskNanos));
    }
    Outcome last = outcomes.getLast();
    last.failure().ifPresent(failure -> logFailure(failure, now));
    // An object that is no longer in the plan may have been pruned since the task began.
    if (last.isDamaged() && schedule.containsKey(last.path())) {
      damaged.add(last.path());
      return Optional.of(last.path());
    }
    return Optional.empty();
  }

  private void logFailure(IOException failure, long now) {
    if (loggedNanos.isEmpty() || now - loggedNanos.getAsLong() >= LOG_INTERVAL.toNanos()) {
      loggedNanos = OptionalLong.of(now);
      log.atWarn()
          .addKeyValue("error", ErrorMessages.of(failure))
          .log("failed to read the archive back, so only its names and sizes are checked");
    }
  }

  /// Stops after the first object that is not found intact. Damage should be repaired at once, and
  /// after a failed request, the next would probably fail too.
  private List<Outcome> checkAll(List<Scheduled> objects) {
    List<Outcome> outcomes = new ArrayList<>();
    for (Scheduled object : objects) {
      Outcome outcome = check(object);
      outcomes.add(outcome);
      if (outcome.isDamaged() || outcome.failure().isPresent()) {
        break;
      }
    }
    return outcomes;
  }

  private Outcome check(Scheduled object) {
    try {
      boolean isDamaged = !checksumOf(object).equals(object.content().checksum());
      return new Outcome(object.path(), isDamaged, Optional.empty());
    } catch (IOException e) {
      // A disk reports a bad sector as a failed read.
      boolean isDamaged =
          !Thread.currentThread().isInterrupted()
              && (e instanceof NoSuchFileException || store.directory().isPresent());
      return new Outcome(object.path(), isDamaged, isDamaged ? Optional.empty() : Optional.of(e));
    }
  }

  private String checksumOf(Scheduled object) throws IOException {
    MessageDigest sha256 = Digests.sha256();
    byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, object.content().bytes())];
    try (InputStream in = store.open(object.path())) {
      for (long remaining = object.content().bytes(); remaining > 0; ) {
        if (Thread.currentThread().isInterrupted()) {
          throw new InterruptedIOException();
        }
        int count = in.read(buffer, 0, (int) Math.min(buffer.length, remaining));
        if (count < 0) {
          throw new EOFException("the transfer has ended %d bytes early".formatted(remaining));
        }
        sha256.update(buffer, 0, count);
        remaining -= count;
      }
    }
    return HexFormat.of().formatHex(sha256.digest());
  }
}
