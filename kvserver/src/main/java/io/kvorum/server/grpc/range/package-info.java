/// Range requests, and transactions that only read.
///
/// [KvReads] decides when a read runs. A few rows that are in memory are read immediately on the
/// event loop. All other reads run on the [ReadThreads]: [LargeReads] determines the size of the
/// answer from a pinned state ([PinnedRead]), reserves memory for it (`ReadBudget`), and sends it
/// as a [LargeAnswer]. A [RangeStream] sends its answer in chunks instead.
@NullMarked
package io.kvorum.server.grpc.range;

import org.jspecify.annotations.NullMarked;
