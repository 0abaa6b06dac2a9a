package io.kvorum.simulation.check;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// The simplest store with etcd's semantics: a list of all versions of each key, never compacted.
public final class ReferenceStore {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /// A version of 0 marks a deletion.
  private final TreeMap<ByteString, TreeMap<Long, KeyValue>> versions = new TreeMap<>(ORDER);

  /// Indexed by revision.
  private final List<List<Event>> events = new ArrayList<>(List.of(List.of(), List.of()));

  /// What a request returns, without headers, and what it changes.
  record Result(ResponseOp response, List<Event> events) {}

  public long revision() {
    return events.size() - 1L;
  }

  /// Returns the changes of a revision, with their previous key-values.
  List<Event> eventsAt(long revision) {
    return events.get((int) revision);
  }

  /// Adds the next revision.
  void append(List<KeyValue> changes) {
    long before = revision();
    events.add(changes.stream().map(change -> toEvent(change, before)).toList());
    for (KeyValue change : changes) {
      versions.computeIfAbsent(change.getKey(), _ -> new TreeMap<>()).put(before + 1, change);
    }
  }

  private Event toEvent(KeyValue change, long previousRevision) {
    Event.Builder event = Event.newBuilder().setKv(change);
    get(change.getKey(), previousRevision).ifPresent(event::setPrevKv);
    return event
        .setType(change.getVersion() == 0 ? Event.EventType.DELETE : Event.EventType.PUT)
        .build();
  }

  static KeyValue deletion(ByteString key, long revision) {
    return KeyValue.newBuilder().setKey(key).setModRevision(revision).build();
  }

  Optional<KeyValue> get(ByteString key, long revision) {
    return range(key, ByteString.EMPTY, revision).stream().findFirst();
  }

  /// Returns the keys of `[key, end)` that exist at `revision`. An empty `end` means only `key`.
  List<KeyValue> range(ByteString key, ByteString end, long revision) {
    List<KeyValue> live = new ArrayList<>();
    for (TreeMap<Long, KeyValue> history : select(versions, key, end).values()) {
      var version = history.floorEntry(revision);
      if (version != null && version.getValue().getVersion() > 0) {
        live.add(version.getValue());
      }
    }
    return live;
  }

  private static <T> SortedMap<ByteString, T> select(
      NavigableMap<ByteString, T> map, ByteString key, ByteString end) {
    return end.isEmpty() ? map.subMap(key, true, key, true) : map.subMap(key, end);
  }

  static boolean contains(ByteString key, ByteString end, ByteString candidate) {
    return end.isEmpty()
        ? candidate.equals(key)
        : ORDER.compare(key, candidate) <= 0 && ORDER.compare(candidate, end) < 0;
  }

  /// Executes `request` on the state at `revision`, without keeping its changes.
  Result execute(RequestOp request, long revision) {
    Execution execution = new Execution(revision);
    return new Result(execution.run(request), execution.changes);
  }

  private final class Execution {
    final long base;
    final List<Event> changes = new ArrayList<>();

    Execution(long base) {
      this.base = base;
    }

    ResponseOp run(RequestOp request) {
      ResponseOp.Builder response = ResponseOp.newBuilder();
      switch (request.getRequestCase()) {
        case REQUEST_RANGE -> response.setResponseRange(read(request.getRequestRange()));
        case REQUEST_PUT -> response.setResponsePut(put(request.getRequestPut()));
        case REQUEST_DELETE_RANGE ->
            response.setResponseDeleteRange(delete(request.getRequestDeleteRange()));
        case REQUEST_TXN -> response.setResponseTxn(txn(request.getRequestTxn()));
        case REQUEST_NOT_SET -> throw new IllegalArgumentException("empty request");
      }
      return response.build();
    }

    /// Includes the changes so far.
    private List<KeyValue> current(ByteString key, ByteString end) {
      List<KeyValue> live = range(key, end, base);
      for (Event event : changes) {
        KeyValue change = event.getKv();
        if (contains(key, end, change.getKey())) {
          live.removeIf(old -> old.getKey().equals(change.getKey()));
          if (change.getVersion() > 0) {
            live.add(change);
            live.sort(Comparator.comparing(KeyValue::getKey, ORDER));
          }
        }
      }
      return live;
    }

    private RangeResponse read(RangeRequest request) {
      List<KeyValue> all =
          request.getRevision() == 0
              ? current(request.getKey(), request.getRangeEnd())
              : range(request.getKey(), request.getRangeEnd(), request.getRevision());
      RangeResponse.Builder response = RangeResponse.newBuilder().setCount(all.size());
      if (!request.getCountOnly()) {
        long limit =
            request.getLimit() == 0 ? all.size() : Math.min(request.getLimit(), all.size());
        for (KeyValue keyValue : all.subList(0, (int) limit)) {
          response.addKvs(
              request.getKeysOnly()
                  ? keyValue.toBuilder().clearValue().clearLease().build()
                  : keyValue);
        }
        response.setMore(limit < all.size());
      }
      return response.build();
    }

    private PutResponse put(PutRequest request) {
      Optional<KeyValue> old = current(request.getKey(), ByteString.EMPTY).stream().findFirst();
      KeyValue next =
          KeyValue.newBuilder()
              .setKey(request.getKey())
              .setValue(request.getValue())
              .setLease(request.getLease())
              .setCreateRevision(old.map(KeyValue::getCreateRevision).orElse(base + 1))
              .setModRevision(base + 1)
              .setVersion(old.map(KeyValue::getVersion).orElse(0L) + 1)
              .build();
      changes.add(toEvent(next, base));
      PutResponse.Builder response = PutResponse.newBuilder();
      old.filter(_ -> request.getPrevKv()).ifPresent(response::setPrevKv);
      return response.build();
    }

    private DeleteRangeResponse delete(DeleteRangeRequest request) {
      List<KeyValue> deleted = current(request.getKey(), request.getRangeEnd());
      deleted.forEach(old -> changes.add(toEvent(deletion(old.getKey(), base + 1), base)));
      return DeleteRangeResponse.newBuilder()
          .setDeleted(deleted.size())
          .addAllPrevKvs(request.getPrevKv() ? deleted : List.of())
          .build();
    }

    private TxnResponse txn(TxnRequest request) {
      boolean hasSucceeded = request.getCompareList().stream().allMatch(this::holds);
      TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(hasSucceeded);
      for (RequestOp operation :
          hasSucceeded ? request.getSuccessList() : request.getFailureList()) {
        response.addResponses(run(operation));
      }
      return response.build();
    }

    /// Even a nested comparison sees the state before the transaction.
    private boolean holds(Compare compare) {
      KeyValue actual = get(compare.getKey(), base).orElse(KeyValue.getDefaultInstance());
      int order =
          switch (compare.getTarget()) {
            case VERSION -> Long.compare(actual.getVersion(), compare.getVersion());
            case CREATE -> Long.compare(actual.getCreateRevision(), compare.getCreateRevision());
            case MOD -> Long.compare(actual.getModRevision(), compare.getModRevision());
            case LEASE -> Long.compare(actual.getLease(), compare.getLease());
            case VALUE, UNRECOGNIZED -> throw new IllegalArgumentException("not modeled");
          };
      return switch (compare.getResult()) {
        case EQUAL -> order == 0;
        case NOT_EQUAL, UNRECOGNIZED -> order != 0;
        case GREATER -> order > 0;
        case LESS -> order < 0;
      };
    }
  }
}
