/// The KV service. [KvService] validates each request and hands writes to `WriteExecutor` and reads
/// to `KvReadHandler`.
///
/// A short range is read on the event loop. Every other read is a [PinnedRead], from which the
/// call's `ResponseSender` pulls the response piece by piece. [KeyValueResponse] lays out the
/// message, and [RangeRows] reads the store.
///
/// - Range: [KvReadHandler] → `ReadIndexBarrier` → `LinearizableReads` → `ReadTxn`.
/// - Txn: like a Put, through `TxnCommand`. A read-only one is a [ReadOnlyTxn] instead.
/// - Compact: [CompactionHandler] proposes it, `KvCommands` applies it, and `DbMaintenance` drops
///   the history in the background.
@NullMarked
package io.kvorum.server.service.kv;

import org.jspecify.annotations.NullMarked;
