package io.kvorum.backup;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.ValueTable;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/// A random history over a few keys, with the state at each revision and the matching backup.
public final class RandomHistory {
  private record Row(long main, long sub, boolean isDelete, KeyValue kv) {}

  private final SplittableRandom random;
  private final List<Row> rows = new ArrayList<>();
  private final NavigableMap<Long, NavigableMap<String, KeyValue>> states = new TreeMap<>();
  private final long compacted;

  /// @param revisions the number of revisions; about a third of them are compacted
  public RandomHistory(long seed, int revisions) {
    this.random = new SplittableRandom(seed);
    NavigableMap<String, KeyValue> state = new TreeMap<>();
    states.put(1L, state);
    for (long main = 2; main <= revisions; main++) {
      state = new TreeMap<>(state);
      Set<String> changed = new HashSet<>();
      int count = random.nextInt(5) == 0 ? 3 : 1;
      for (int sub = 0; sub < count; sub++) {
        String key = "k" + random.nextInt(40);
        while (!changed.add(key)) {
          key = "k" + random.nextInt(40);
        }
        rows.add(change(main, sub, key, state));
      }
      states.put(main, state);
    }
    this.compacted = revisions < 10 ? -1 : random.nextLong(2, revisions / 2);
  }

  private Row change(long main, long sub, String key, NavigableMap<String, KeyValue> state) {
    KeyValue before = state.get(key);
    KeyValue.Builder kv = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key));
    if (before != null && random.nextInt(3) == 0) {
      state.remove(key);
      return new Row(main, sub, true, kv.build());
    }
    KeyValue next =
        kv.setValue(value())
            .setCreateRevision(before == null ? main : before.getCreateRevision())
            .setModRevision(main)
            .setVersion(before == null ? 1 : before.getVersion() + 1)
            .setLease(random.nextInt(4) == 0 ? 7 + main % 3 : 0)
            .build();
    state.put(key, next);
    return new Row(main, sub, false, next);
  }

  /// Returns a value that is usually small, and sometimes around or above the blob threshold.
  private ByteString value() {
    int size =
        switch (random.nextInt(60)) {
          case 0 -> ValueTable.MIN_VALUE_BYTES - 1;
          case 1 -> ValueTable.MIN_VALUE_BYTES;
          case 2 -> 3 * ValueTable.MIN_VALUE_BYTES;
          default -> random.nextInt(200);
        };
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  public long compacted() {
    return compacted;
  }

  public long currentRevision() {
    return states.lastKey();
  }

  private NavigableMap<String, KeyValue> stateAt(long revision) {
    return Objects.requireNonNull(states.get(revision));
  }

  /// Returns the key-values at a revision, in key order.
  public List<KeyValue> at(long revision) {
    return List.copyOf(stateAt(revision).values());
  }

  /// Returns the backup. From the compacted history it retains the live versions and the events at
  /// the compacted revision, plus older versions of some keys, as an interrupted compaction would
  /// leave.
  public TestBackup backup() {
    TestBackup backup = new TestBackup(4096);
    if (compacted > 0) {
      backup.put("meta", "scheduledCompactRev", TestBackup.revision(compacted, 0, false));
    }
    for (Row row : rows) {
      String key = row.kv().getKey().toStringUtf8();
      boolean isRetained = row.main() >= compacted || row.kv().equals(stateAt(compacted).get(key));
      if (isRetained || key.endsWith("3")) {
        backup.change(row.main(), row.sub(), row.isDelete(), row.kv());
      }
    }
    return backup;
  }
}
