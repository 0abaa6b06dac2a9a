package io.kvorum.simulation.check;

import static io.kvorum.simulation.check.Violation.Guarantee.LOCK;

import com.google.protobuf.ByteString;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Follows the queue of one lock through the applied history: it is granted only to the oldest key,
/// a holder loses its key only with its lease, and the fencing tokens increase.
public final class LockModel {
  public static final ByteString NAME = ByteString.copyFromUtf8("lock");

  private static final ByteString QUEUE = ByteString.copyFromUtf8("lock/");
  private static final ByteString QUEUE_END = ByteString.copyFromUtf8("lock0");

  private final ReferenceStore store;
  private final Set<ByteString> held = new HashSet<>();
  private long lastToken;

  public LockModel(AppliedHistory history, KvChecker kv) {
    this.store = history.store();
    history.addListener(revision -> {
      List<Event> events = store.eventsAt(revision);
      ByteString key = events.getFirst().getKv().getKey();
      if (events.size() == 1 && key.startsWith(QUEUE)) {
        kv.explain(revision);
        LOCK.check(
            !held.contains(key) || events.getFirst().getType() == Event.EventType.PUT,
            "%s was deleted while it held the lock",
            key.toStringUtf8());
      }
    });
  }

  /// Returns whether the lease has a key in the queue.
  public boolean isQueued(long lease) {
    ByteString key = QUEUE.concat(ByteString.copyFromUtf8(Long.toHexString(lease)));
    return store.get(key, store.revision()).isPresent();
  }

  /// Checks a call that has lost its key, although no other call with its lease came later.
  public void onLost(long lease) {
    LOCK.check(
        store.get(LeaseModel.markerKey(lease), store.revision()).isEmpty(),
        "lease %s is alive, but has lost its place in the queue",
        lease);
  }

  /// Returns the highest token that has been handed out.
  public long lastToken() {
    return lastToken;
  }

  /// Returns the fencing token of a lock that has been acquired.
  ///
  /// @param revision the revision in the response's header
  /// @param earlierToken the [#lastToken] when the call began
  public long onAcquired(ByteString key, long revision, long earlierToken) {
    Optional<KeyValue> own = store.get(key, revision);
    LOCK.check(own.isPresent(), "%s does not exist at revision %s", key.toStringUtf8(), revision);
    long token = own.orElseThrow().getCreateRevision();
    LOCK.check(token > earlierToken, "token %s follows token %s", token, earlierToken);

    long lastAlive = revision;
    while (lastAlive < store.revision() && store.get(key, lastAlive + 1).isPresent()) {
      lastAlive++;
    }
    List<KeyValue> older =
        store.range(QUEUE, QUEUE_END, lastAlive).stream()
            .filter(other -> other.getCreateRevision() < token)
            .toList();
    LOCK.check(older.isEmpty(), "token %s has overtaken %s", token, older);
    lastToken = Math.max(lastToken, token);
    held.add(key);
    return token;
  }

  public void beforeUnlock(ByteString key) {
    held.remove(key);
  }
}
