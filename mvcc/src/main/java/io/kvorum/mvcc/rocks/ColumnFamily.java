package io.kvorum.mvcc.rocks;

/// The column families of the state database. Each applied batch is written atomically across all
/// of them.
///
/// | column family | key | value |
/// |---|---|---|
/// | `META` | `state`, other short names | [StateRecord]; replicated metadata |
/// | `LATEST` | raw user key | live [StoredRecord] |
/// | `DELETED` | raw user key | tombstone [StoredRecord] of a deleted key |
/// | `RETIRED` | raw user key | tombstone that only the undo window still needs |
/// | `HISTORY` | main 8 B, sub 4 B, big-endian | [HistoryEntry] |
/// | `VALUE` | see [ValueTable] | a large value, which records refer to |
/// | `LEASE` | `L` id 8 B; `A` id 8 B user key | lease record; `01` |
/// | `COUNT` | fence key | varint: live keys from this fence to the next |
/// | `AUTH` | opaque | opaque |
/// | `STAGING` | chunk number 8 B | opaque; see [io.kvorum.mvcc.StagingArea] |
///
/// User keys are stored verbatim, so RocksDB's bytewise order matches the API's key order.
public enum ColumnFamily {
  META("meta"),
  LATEST("latest"),
  DELETED("deleted"),
  RETIRED("retired"),
  HISTORY("history"),
  VALUE("value"),
  LEASE("lease"),
  COUNT("count"),
  AUTH("auth"),
  STAGING("staging");

  private final String dbName;

  ColumnFamily(String dbName) {
    this.dbName = dbName;
  }

  /// Returns the name used in RocksDB, which is part of the on-disk format.
  String dbName() {
    return dbName;
  }
}
