package io.kvorum.e2e.differential;

import io.kvorum.proto.mvcc.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Records everything received by the watchers of one server.
///
/// The *baseline* is a watcher on all keys from the first revision. Once it reaches a revision, it
/// determines how many events every other watcher must receive, so the test knows exactly which
/// events to wait for and detects lost ones.
final class WatchLog {
  private static final Duration DELIVERY_TIMEOUT = Duration.ofMinutes(2);

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final NavigableMap<Integer, WatchStream> streams = new TreeMap<>();
  private final List<Event> baseline = new ArrayList<>();

  /// The slot of the stream that holds only the baseline watcher.
  static final int BASELINE_SLOT = -1;

  /// The slot of the stream that [LockStep] uses to check whether unsynced watchers have caught up.
  static final int PROBE_SLOT = -2;

  void locked(Runnable action) {
    lock.lock();
    try {
      action.run();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /// Stores a stream in a slot, replacing the previous one.
  void open(int slot, WatchStream stream) {
    lock.lock();
    try {
      streams.put(slot, stream);
    } finally {
      lock.unlock();
    }
  }

  Optional<WatchStream> stream(int slot) {
    lock.lock();
    try {
      return Optional.ofNullable(streams.get(slot));
    } finally {
      lock.unlock();
    }
  }

  /// Waits until every watcher has received its events up to `revision`, the store's current
  /// revision. Returns a description of what is missing, if anything.
  Optional<String> awaitCaughtUp(long revision) throws InterruptedException {
    long remaining = DELIVERY_TIMEOUT.toNanos();
    lock.lock();
    try {
      while (!isCaughtUp(revision)) {
        if (remaining <= 0) {
          return Optional.of(missing());
        }
        remaining = changed.awaitNanos(remaining);
      }
      return Optional.empty();
    } finally {
      lock.unlock();
    }
  }

  private boolean isCaughtUp(long revision) {
    WatchStream baselineStream = streams.get(BASELINE_SLOT);
    if (baselineStream == null) {
      return true;
    }
    for (RecordedWatcher watcher : baselineStream.watchers().values()) {
      List<Event> all = watcher.events();
      baseline.addAll(all.subList(baseline.size(), all.size()));
    }
    if (baseline.isEmpty() || baseline.getLast().getKv().getModRevision() < revision) {
      return false;
    }
    return streams.values().stream().allMatch(this::isCaughtUp);
  }

  private boolean isCaughtUp(WatchStream stream) {
    for (RecordedWatcher watcher : stream.watchers().values()) {
      watcher.expectFrom(baseline);
      if (!watcher.isCaughtUp()) {
        return false;
      }
    }
    return true;
  }

  private String missing() {
    StringBuilder text = new StringBuilder("watchers miss events after " + DELIVERY_TIMEOUT + ":");
    streams.forEach((slot, stream) ->
        stream.watchers().values().stream()
            .filter(watcher -> !watcher.isCaughtUp())
            .forEach(watcher -> text.append("\n  ").append(watcher.progress())));
    return text.append("\n  ledger has ").append(baseline.size()).append(" events").toString();
  }

  /// Returns the events each watcher has received since the last call.
  NavigableMap<String, List<Event>> takeNewEvents() {
    NavigableMap<String, List<Event>> events = new TreeMap<>();
    lock.lock();
    try {
      streams.forEach((slot, stream) ->
          stream
              .watchers()
              .forEach((id, watcher) ->
                  events.put("stream " + slot + " id " + id, watcher.takeNewEvents())));
    } finally {
      lock.unlock();
    }
    return events;
  }

  /// Returns the responses that canceled watchers because of a compaction.
  NavigableMap<String, String> cancellations() {
    NavigableMap<String, String> cancellations = new TreeMap<>();
    lock.lock();
    try {
      streams.forEach((slot, stream) ->
          stream
              .watchers()
              .forEach((id, watcher) ->
                  watcher
                      .canceled()
                      .ifPresent(ended ->
                          cancellations.put("stream " + slot + " id " + id, ended.toString()))));
    } finally {
      lock.unlock();
    }
    return cancellations;
  }

  /// Returns all violations of the watch stream guarantees so far.
  List<String> violations() {
    List<String> violations = new ArrayList<>();
    lock.lock();
    try {
      streams.forEach((slot, stream) -> {
        stream.violations().forEach(breach -> violations.add("stream " + slot + ": " + breach));
        stream
            .watchers()
            .forEach((id, watcher) ->
                watcher
                    .violations()
                    .forEach(
                        breach -> violations.add("stream " + slot + " id " + id + ": " + breach)));
      });
    } finally {
      lock.unlock();
    }
    return violations;
  }
}
