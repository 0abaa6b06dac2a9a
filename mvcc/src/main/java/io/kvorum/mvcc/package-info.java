/// The MVCC store: a revisioned key-value store that retains history until it is compacted.
///
/// The `apply` thread is the only writer. It opens an [io.kvorum.mvcc.ApplyBatch] per batch of
/// committed log entries and a [io.kvorum.mvcc.WriteTxn] per command, and commits the batch
/// atomically. Any thread can read through a [io.kvorum.mvcc.ReadTxn], which pins a published
/// state. The `state-files` thread flushes memtables and drops compacted history.
/// [io.kvorum.mvcc.BulkLoader] builds a store from a backup.
///
/// This package is independent of Raft, gRPC and lease expiration. It may depend on
/// `io.kvorum.mvcc.rocks`, protobuf's `ByteString` and `io.kvorum.common`. It is deterministic (no
/// clocks, randomness or unordered iteration), so the same log produces the same bytes on every
/// member.
///
/// Start with [io.kvorum.mvcc.MvccStore]. The write path continues in [io.kvorum.mvcc.WriteTxn] and
/// [io.kvorum.mvcc.KeyWriter], the read path in [io.kvorum.mvcc.ReadTxn] and
/// [io.kvorum.mvcc.RangeReader].
@NullMarked
package io.kvorum.mvcc;

import org.jspecify.annotations.NullMarked;
