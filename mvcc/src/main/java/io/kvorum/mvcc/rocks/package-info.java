/// The on-disk state: the record formats and the RocksDB database that stores them.
///
/// No other package uses RocksDB. Keys and values are plain `byte[]`, passed to and from native
/// code and never modified once filled, because a wrapper per row is too expensive when scanning
/// millions of rows. For the same reason this package, unlike the layers above it, returns `null`
/// for a missing row.
///
/// [io.kvorum.mvcc.rocks.StateBatch] and [io.kvorum.mvcc.rocks.BlockCountTracker] are confined to
/// the `apply` thread. Any thread can read a [io.kvorum.mvcc.rocks.SnapshotView] until its last
/// reference is released. [io.kvorum.mvcc.rocks.StateDb] is reference counted and closes last. This
/// package may depend only on RocksDB and `io.kvorum.common`.
///
/// Start with [io.kvorum.mvcc.rocks.ColumnFamily], then [io.kvorum.mvcc.rocks.StoredRecord],
/// [io.kvorum.mvcc.rocks.HistoryEntry], [io.kvorum.mvcc.rocks.StateDb] and
/// [io.kvorum.mvcc.rocks.StorageEngine].
@NullMarked
package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.NullMarked;
