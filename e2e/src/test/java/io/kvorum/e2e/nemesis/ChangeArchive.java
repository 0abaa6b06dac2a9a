package io.kvorum.e2e.nemesis;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.ClientWatcher;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.e2e.Values;
import io.kvorum.e2e.history.Change;
import io.kvorum.e2e.history.CommittedHistory;
import io.kvorum.e2e.history.WatchRecord;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.Event.EventType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Records every change in the run by watching all keys. Compactions never overtake this watch, so
/// it sees the full history. Thread-safe.
final class ChangeArchive implements WatchObserver, AutoCloseable {
  private final ClientWatcher watcher;
  private final NavigableMap<Long, List<Change>> revisions = new TreeMap<>();
  private final Map<String, Long> deletedNanos = new HashMap<>();
  private final WatchRecord record = new WatchRecord("", "\uffff", 1);
  private long seenRevision;
  private @Nullable RpcException error;

  ChangeArchive(RpcClient client) {
    watcher = client.watch().watch(WatchSpec.of(RequestRange.all()).from(1), this);
  }

  @Override
  public synchronized void onEvents(List<Event> events) {
    long nowNanos = System.nanoTime();
    record.events(events.stream().map(ChangeArchive::toRecordedEvent).toList());
    for (Event event : events) {
      long revision = event.getKv().getModRevision();
      Change change = toRecordedEvent(event).change();
      revisions.computeIfAbsent(revision, _ -> new ArrayList<>()).add(change);
      if (change.value().isEmpty()) {
        deletedNanos.put(change.key(), nowNanos);
      }
      seenRevision = Math.max(seenRevision, revision);
    }
    notifyAll();
  }

  @Override
  public synchronized void onError(RpcException reason) {
    error = reason;
    notifyAll();
  }

  /// Converts an event to the type used by the checkers.
  static WatchRecord.Event toRecordedEvent(Event event) {
    String key = text(event.getKv().getKey());
    Change change =
        event.getType() == EventType.DELETE
            ? Change.delete(key)
            : Change.put(key, Values.labelOf(event.getKv().getValue()));
    return new WatchRecord.Event(event.getKv().getModRevision(), change);
  }

  static String text(ByteString bytes) {
    return bytes.toStringUtf8();
  }

  /// Returns the revision up to which all changes have been recorded.
  synchronized long seenRevision() {
    return seenRevision;
  }

  /// Waits until all changes up to `revision` are recorded. Returns false on timeout.
  synchronized boolean awaitRevision(long revision, long timeoutNanos) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeoutNanos;
    while (seenRevision < revision && error == null) {
      long remainingMillis = (deadlineNanos - System.nanoTime()) / 1_000_000;
      if (remainingMillis <= 0) {
        return false;
      }
      wait(remainingMillis);
    }
    return seenRevision >= revision;
  }

  /// Returns the last revision up to `revision` that changed a key in `[from, to)`, or 0 if there
  /// is none.
  synchronized long lastRevision(String from, String to, long revision) {
    for (var entry : revisions.headMap(revision, true).descendingMap().entrySet()) {
      if (entry.getValue().stream()
          .anyMatch(
              change -> change.key().compareTo(from) >= 0 && change.key().compareTo(to) < 0)) {
        return entry.getKey();
      }
    }
    return 0;
  }

  /// Returns the arrival time of the key's last delete event.
  synchronized OptionalLong deletedNanos(String key) {
    Long nanos = deletedNanos.get(key);
    return nanos == null ? OptionalLong.empty() : OptionalLong.of(nanos);
  }

  /// Returns the error that closed the watch, if any.
  synchronized Optional<RpcException> error() {
    return Optional.ofNullable(error);
  }

  synchronized NavigableMap<Long, List<Change>> revisions() {
    return new TreeMap<>(revisions);
  }

  synchronized CommittedHistory committed() {
    CommittedHistory committed = new CommittedHistory();
    revisions.forEach(committed::add);
    return committed;
  }

  /// Returns the events the watch received. Call only after the watch is closed.
  WatchRecord record() {
    return record;
  }

  @Override
  public void close() {
    watcher.close();
  }
}
