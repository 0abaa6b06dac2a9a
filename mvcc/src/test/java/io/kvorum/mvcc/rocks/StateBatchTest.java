package io.kvorum.mvcc.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

class StateBatchTest {
  @TempDir private Path directory;
  @TempDir private Path probeDirectory;

  @ParameterizedTest
  @CsvSource({"LATEST, 0", "LATEST, 3", "LATEST, 200", "LEASE, 0", "LEASE, 3", "LEASE, 200"})
  void storedTombstonesAroundPendingDeletes_spill_readsNoneOfThem(ColumnFamily family, int deletes)
      throws RocksDBException {
    StateDbOptions options =
        new StateDbOptions(64 << 20, Path.of(System.getProperty("java.io.tmpdir")));
    try (StateDb db = StateDb.open(directory, options);
        StorageEngine.Batch stored = db.engine().newBatch();
        StateBatch batch = new StateBatch(db)) {
      for (int i = 0; i < 500; i++) {
        stored.delete(family, bytes("b" + i));
        stored.delete(family, bytes("d" + i));
      }
      batch.put(family, bytes("a"), bytes("value"));
      batch.put(family, bytes("e"), bytes("value"));
      for (int i = 0; i < deletes; i++) {
        stored.put(family, bytes("c" + i), bytes("value"));
        batch.remove(family, bytes("c" + i));
      }
      db.write(stored);

      assertThat(countSkippedTombstones(batch::spill)).isZero();
    }
  }

  /// RocksDB's counters belong to the thread, so any database gives access to them.
  private long countSkippedTombstones(Runnable action) throws RocksDBException {
    try (RocksDB probe = RocksDB.open(probeDirectory.toString())) {
      probe.setPerfLevel(PerfLevel.ENABLE_COUNT);
      PerfContext counters = probe.getPerfContext();
      counters.reset();
      action.run();
      return counters.getInternalDeleteSkippedCount();
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
