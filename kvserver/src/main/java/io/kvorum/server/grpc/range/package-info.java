/// Range requests, and transactions that only read.
///
/// [KvReads] decides when a read runs. A single key or a short range is read immediately on the
/// event loop. All other reads run on the threads `range-n`: [LargeReads] determines the size of
/// the answer from a pinned state ([PinnedRead]), reserves memory for it (`ReadBudget`), and sends
/// it as a [LargeAnswer]. A [RangeStream] sends its answer in chunks instead.
@NullMarked
package io.kvorum.server.grpc.range;

import org.jspecify.annotations.NullMarked;
