package io.kvorum.replica.kv;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyOrder;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Applies the events of one revision of another store, in full or not at all. It reads them twice,
/// and keeps only the keys of puts in memory, which the size of a request bounds.
public final class RevisionReplayer {
  private final WriteTxn txn;
  private final Map<ByteString, Generation> written = new TreeMap<>(KeyOrder.KEY_ORDER);
  private boolean hasDeleted;

  private record Generation(long createRevision, long version) {}

  private RevisionReplayer(WriteTxn txn) {
    this.txn = txn;
  }

  /// Applies the events and ends `txn`. Returns false, and changes nothing, if they cannot have
  /// followed from this store's keys.
  public static boolean replay(Supplier<Stream<Event>> events, WriteTxn txn) {
    RevisionReplayer replayer = new RevisionReplayer(txn);
    boolean isConsistent = events.get().allMatch(replayer::check);
    if (isConsistent) {
      events.get().forEachOrdered(replayer::apply);
    }
    txn.end();
    return isConsistent;
  }

  private boolean check(Event event) {
    KeyValue kv = event.getKv();
    if (kv.getKey().isEmpty() || kv.getModRevision() != txn.revision()) {
      return false;
    }
    Optional<Generation> previous = find(kv.getKey());
    if (event.getType() == Event.EventType.DELETE) {
      hasDeleted = true;
      written.remove(kv.getKey());
      return previous.isPresent();
    }
    Generation actual = new Generation(kv.getCreateRevision(), kv.getVersion());
    written.put(kv.getKey(), actual);
    if (actual.equals(new Generation(txn.revision(), 1))) {
      return previous.isEmpty() || hasDeleted; // deleted keys are too many to remember
    }
    return previous.equals(
        Optional.of(new Generation(actual.createRevision(), actual.version() - 1)));
  }

  private Optional<Generation> find(ByteString key) {
    return Optional.ofNullable(written.get(key))
        .or(() ->
            txn.get(key, Projection.METADATA)
                .map(kv -> new Generation(kv.createRevision(), kv.version())));
  }

  private void apply(Event event) {
    KeyValue kv = event.getKv();
    if (event.getType() == Event.EventType.DELETE) {
      txn.deleteRange(KeyRange.single(kv.getKey()));
    } else {
      txn.put(kv.getKey(), kv.getValue(), kv.getLease());
    }
  }
}
