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
///
/// These alternatives to the layout and its tuning do not pay (decisions 8, 9 and 35):
///
/// - A blob cache, or uncompressed blobs, make a range of pods at most a tenth faster, because
///   moving the response through memory dominates.
/// - A larger level 0, or universal compaction, save at most a fifth of a bulk load's writes, and
///   every scan merges more files.
/// - Flushing when a scan has skipped many deleted rows would make a queue rewrite files on every
///   level of a large store.
/// - Blocks of 4 KiB would quadruple the indexes, and a cloud volume counts a read of 16 KiB as one
///   operation too.
/// - Bloom filters need no partitions. Those of 100 million keys take 125 MB, and stay cached.
/// - Ingesting the spilled rows of a large command as files could make a tombstone durable before
///   the writes that precede it.
///
/// A tombstone is not spilled if its key changed earlier in the batch, because it could overwrite
/// one that a replay needs.
///
/// A defragmentation without room for a copy of all files leaves out the history and the large
/// values, whose space is reclaimed file by file anyway. It never trims the undo window to make
/// room, or a nightly job that was written for etcd would erase that on every member.
@NullMarked
package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.NullMarked;
