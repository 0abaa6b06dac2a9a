package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.LatestRecordLookup.LatestRecord;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueRef;
import io.kvorum.mvcc.rocks.ValueTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Reads the latest records of some keys before the applier needs them (decision 35).
///
/// Any number of threads share the work by calling [#run]. Once they have all returned, the applier
/// passes this to [ApplyBatch#use]. It takes a record only if it has not written the key since, so
/// a prefetch changes no result.
public final class Prefetch {
  /// Further large values are read too, but only to have them in the page cache.
  private static final long MAX_VALUE_BYTES = 256 << 10;

  private final MvccStore store;
  private final boolean readsValues;
  private final List<Lookup> lookups = new ArrayList<>();
  private final AtomicInteger nextLookup = new AtomicInteger();
  private final AtomicLong valueBytes = new AtomicLong();
  private final Map<byte[], Lookup> lookupByKey = new TreeMap<>(Arrays::compareUnsigned);
  private final Map<Long, Value> valueById = new ConcurrentHashMap<>();

  private static final class Lookup {
    final byte[] key;
    @Nullable Result result; // null until it has been read

    Lookup(byte[] key) {
      this.key = key;
    }
  }

  /// @param version the state from which the record was read
  record Result(LatestRecord latest, RecentWrites.Version version) {}

  private record Value(ValueRef ref, ByteString bytes, RecentWrites.Version version) {}

  /// @param readsValues whether to read large values too, which watchers get as the previous ones
  public Prefetch(MvccStore store, List<ByteString> keys, boolean readsValues) {
    this.store = store;
    this.readsValues = readsValues;
    for (ByteString key : keys) {
      Lookup lookup = new Lookup(key.toByteArray());
      if (lookupByKey.putIfAbsent(lookup.key, lookup) == null) {
        lookups.add(lookup);
      }
    }
  }

  /// Returns the number of distinct keys.
  public int size() {
    return lookups.size();
  }

  /// Reads keys until no other is left to begin, and returns how many. An error fails the store.
  public int run() {
    return nextLookup.get() >= size() ? 0 : store.withPinnedState(this::run);
  }

  private int run(PinnedState state) {
    RecordHasher hasher = new RecordHasher();
    int count = 0;
    for (int i; (i = nextLookup.getAndIncrement()) < size(); count++) {
      Lookup lookup = lookups.get(i);
      StoredRecord record = state.findCached(lookup.key);
      if (record == null) {
        record = LatestRecordLookup.load(state.view(), lookup.key);
      }
      LatestRecord latest = new LatestRecord(record, hasher.hash(lookup.key, record));
      lookup.result = new Result(latest, state.version());
      if (readsValues && record != null && record.isLive()) {
        readValue(state, record);
      }
    }
    return count;
  }

  private void readValue(PinnedState state, StoredRecord record) {
    ValueRef ref = record.valueRef();
    if (ref != null) {
      ByteString bytes = ValueTable.get(state.view(), record);
      if (valueBytes.addAndGet(bytes.size()) <= MAX_VALUE_BYTES) {
        valueById.put(ref.id(), new Value(ref, bytes, state.version()));
      }
    }
  }

  @Nullable Result find(byte[] key) {
    Lookup lookup = lookupByKey.get(key);
    return lookup == null ? null : lookup.result;
  }

  /// Returns a large value, if it was read from the database that `writes` belongs to. A published
  /// value never changes, but another database can have the same ID for another.
  @Nullable ByteString findValue(ValueRef ref, RecentWrites writes) {
    Value value = valueById.get(ref.id());
    return value != null && value.ref().equals(ref) && value.version().database().equals(writes)
        ? value.bytes()
        : null;
  }
}
