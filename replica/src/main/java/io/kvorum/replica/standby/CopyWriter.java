package io.kvorum.replica.standby;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.KeyOrder;
import io.kvorum.mvcc.StoreRebase;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.replica.auth.AuthCommands;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.kv.RevisionReplayer;
import io.kvorum.replica.kv.StagedEvents;
import io.kvorum.replica.lease.LeaseCommands;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.storage.StandbyRecord;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Writes the data of one [StandbyStep] to the store, and its progress to `record`.
record CopyWriter(
    StandbyRecord.Builder record, LeaseCommands leases, AuthCommands auth, ApplyContext context) {
  /// The TTL of a lease that the source had already revoked when its keys arrived. It matters only
  /// if the standby is forcibly promoted before their deletion arrives too.
  private static final long REVOKED_LEASE_TTL_SECONDS = 60;

  /// Applies revisions, and returns false at the first that contradicts the store.
  boolean replay(StandbyStep.Revisions revisions) {
    List<Event> events = revisions.getEventsList();
    boolean isConsistent = true;
    if (revisions.getContinuesStaged()) {
      isConsistent = replay(() -> staged().followedBy(events), revisions);
    } else {
      int from = 0;
      while (isConsistent && from < events.size()) {
        List<Event> revision = events.subList(from, endOfRevision(events, from));
        isConsistent = replay(revision::stream, revisions);
        from += revision.size();
      }
    }
    discardStaged();
    return isConsistent;
  }

  private static int endOfRevision(List<Event> events, int from) {
    long revision = events.get(from).getKv().getModRevision();
    int end = from + 1;
    while (end < events.size() && events.get(end).getKv().getModRevision() == revision) {
      end++;
    }
    return end;
  }

  private boolean replay(Supplier<Stream<Event>> events, StandbyStep.Revisions step) {
    return RevisionReplayer.replay(
        () -> events.get().map(this::withLease),
        step.getHistorical() ? batch().beginWrite() : context.beginWrite());
  }

  /// Returns the event, once the lease that it refers to exists.
  private Event withLease(Event event) {
    long id = event.getKv().getLease();
    if (id != 0 && !leases.registry().contains(new LeaseId(id))) {
      leases.adopt(id, REVOKED_LEASE_TTL_SECONDS, context);
    }
    return event;
  }

  void stage(StandbyStep.Chunk chunk) {
    if (chunk.getFirst()) {
      discardStaged();
    }
    record.setStagedChunks(staged().append(chunk.getEventsList()));
  }

  private StagedEvents staged() {
    return new StagedEvents(batch(), record.getStagedChunks());
  }

  private void discardStaged() {
    staged().discard();
    record.clearStagedChunks();
  }

  void rebase(StandbyStep.Rebase rebase) {
    record.setSnapshot(rebase.getSnapshot());
    if (rebase.getRevision() > batch().currentRevision()) {
      batch().rebase().begin(rebase.getRevision());
      record.setLoad(StandbyRecord.Load.getDefaultInstance());
    }
  }

  /// Takes the next bounded step of a load, which removes the old keys and then restores the staged
  /// ones.
  void load(int maxKeys) {
    StoreRebase rebase = batch().rebase();
    StandbyRecord.Load.Builder load = record.getLoadBuilder();
    if (!load.getEvicted()) {
      rebase
          .evict(load.getEvictedKey(), maxKeys)
          .ifPresentOrElse(load::setEvictedKey, () -> load.clearEvictedKey().setEvicted(true));
    } else if (load.getNextChunk() < record.getStagedChunks()) {
      staged().chunk(load.getNextChunk()).forEach(event -> restore(withLease(event), rebase));
      load.setNextChunk(load.getNextChunk() + 1);
    } else {
      rebase.finish();
      discardStaged();
      record.clearLoad();
    }
  }

  private static void restore(Event event, StoreRebase rebase) {
    var kv = event.getKv();
    if (event.getType() == Event.EventType.DELETE) {
      rebase.restoreDelete(kv.getKey(), kv.getModRevision());
    } else {
      rebase.restore(
          new StoredKeyValue(
              kv.getKey(),
              kv.getValue(),
              kv.getCreateRevision(),
              kv.getModRevision(),
              kv.getVersion(),
              kv.getLease()));
    }
  }

  void update(StandbyStep.Leases changes) {
    changes.getGrantedList().forEach(lease -> leases.adopt(lease.getID(), lease.getTTL(), context));
    changes.getRevokedList().forEach(id -> leases.release(id, context));
  }

  void replace(StandbyStep.Auth replacement) {
    NavigableMap<ByteString, ByteString> rows = new TreeMap<>(KeyOrder.KEY_ORDER);
    replacement.getRowsList().forEach(row -> rows.put(row.getKey(), row.getValue()));
    auth.replaceAll(rows, batch());
  }

  void compact(long revision) {
    var unused = batch().compact(revision); // one that is out of range has no effect
  }

  private ApplyBatch batch() {
    return context.batch();
  }
}
