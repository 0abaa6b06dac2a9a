package io.kvorum.simulation.check;

import static io.kvorum.simulation.check.Violation.Guarantee.LEASE;

import com.google.protobuf.ByteString;
import io.kvorum.common.check.LeaseChecker;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.simulation.machine.Scheduler;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Follows all leases through the applied history. Each has a [LeaseChecker], must take exactly its
/// keys with it, and has a [marker key][#markerKey] that nothing else deletes.
public final class LeaseModel {
  /// How much faster than the true time a member's clock may run.
  public static final double MAX_CLOCK_DRIFT = 0.01;

  private static final ByteString MARKER_PREFIX = ByteString.copyFromUtf8("lease/");
  private static final ByteString MAX_KEY = ByteString.copyFromUtf8("~");

  /// A new leader adds an election timeout, and the TTL is rounded.
  private static final long FAILOVER_SLACK_SECONDS = 2;

  private final Scheduler scheduler = Scheduler.current();
  private final AppliedHistory history;
  private final Map<Long, Lease> leases = new HashMap<>();

  private static final class Lease {
    final LeaseChecker checker;
    boolean hasEndedByRequest;

    Lease(long id) {
      checker = new LeaseChecker(what -> LEASE.check(false, "lease %s %s", id, what));
    }
  }

  public LeaseModel(AppliedHistory history, KvChecker kv) {
    this.history = history;
    history.addListener(revision ->
        endedLease(history.store().eventsAt(revision))
            .ifPresent(id -> {
              kv.explain(revision);
              onEnded(id, revision);
            }));
  }

  public static ByteString markerKey(long id) {
    return MARKER_PREFIX.concat(ByteString.copyFromUtf8(Long.toString(id)));
  }

  /// Returns the lease that a revision with these events has ended.
  static Optional<Long> endedLease(List<Event> events) {
    return events.stream()
        .filter(event -> event.getType() == Event.EventType.DELETE)
        .filter(event -> event.getKv().getKey().startsWith(MARKER_PREFIX))
        .map(event -> event.getPrevKv().getLease())
        .findFirst();
  }

  private Lease lease(long id) {
    return leases.computeIfAbsent(id, Lease::new);
  }

  /// Records a grant or a keep-alive that was sent at `sentNanos` and has succeeded.
  public void onRenewed(long id, long sentNanos, long ttlSeconds) {
    lease(id).checker.onRenewed(sentNanos + (long) (ttlSeconds * 1e9 / (1 + MAX_CLOCK_DRIFT)));
  }

  /// Records that a member has reported the lease as gone.
  public void onNotFound(long id) {
    lease(id).checker.onEnded(scheduler.nowNanos());
  }

  public void beforeRevoke(long id) {
    lease(id).checker.beforeRevoke();
  }

  /// Returns whether the lease has ended, and not by expiring.
  public boolean wasRevoked(long id) {
    return lease(id).hasEndedByRequest;
  }

  /// Forgets a lease that has ended, because its ID has been granted again.
  public void onReused(long id) {
    leases.remove(id);
  }

  private void onEnded(long id, long revision) {
    lease(id).hasEndedByRequest = !history.isExpiry(revision);
    onNotFound(id);
    List<KeyValue> attached =
        allKeys(revision - 1).stream().filter(keyValue -> keyValue.getLease() == id).toList();
    List<KeyValue> deleted =
        history.store().eventsAt(revision).stream().map(Event::getPrevKv).toList();
    LEASE.check(deleted.equals(attached), "lease %s took %s instead of %s", id, deleted, attached);
  }

  /// Returns the longest TTL that any leader may report from now on, given the lease's checkpoint,
  /// if it is never renewed again.
  public long maxRemainingSeconds(long id) {
    return history
            .lease(id)
            .map(LeaseTable.Row::remainingMillis)
            .filter(millis -> millis > 0)
            .map(millis -> millis / 1000)
            .orElse((long) Integer.MAX_VALUE)
        + FAILOVER_SLACK_SECONDS;
  }

  /// Returns whether no lease is left, nor a key that was attached to one.
  public boolean haveAllEnded() {
    return leases.keySet().stream().allMatch(id -> history.lease(id).isEmpty())
        && allKeys(history.revision()).stream().allMatch(keyValue -> keyValue.getLease() == 0);
  }

  private List<KeyValue> allKeys(long revision) {
    return history.store().range(ByteString.EMPTY, MAX_KEY, revision);
  }
}
