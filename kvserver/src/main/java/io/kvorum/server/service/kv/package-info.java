/// The KV service. [KvService] validates each request and hands writes to `WriteExecutor` and reads
/// to `KvReadHandler`.
///
/// Small reads run on the event loop. `ReadExecutor` runs all others on a thread pool. If there is
/// no spare memory for a response, `StreamedResponse` sends it piece by piece.
///
/// - Range: [KvReadHandler] → `ReadIndexBarrier` → `LinearizableReads` → [RangeHandler] →
///   `ReadTxn`.
/// - Txn: like a Put, through `TxnCommand`. A read-only one runs in [ReadOnlyTxnHandler] instead.
/// - Compact: [CompactionHandler] proposes it, `KvCommands` applies it, and `DbMaintenance` drops
///   the history in the background.
@NullMarked
package io.kvorum.server.service.kv;

import org.jspecify.annotations.NullMarked;
