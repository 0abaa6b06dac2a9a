/// Admission control: per-client memory accounting and fair scheduling (decision 13).
///
/// Start with `ClientBudget`. It tracks a `ConnectionAccount` per connection and a `CallAccount`
/// per call, which also identifies the client (`ClientId`). Pending work waits in a `FairQueue`,
/// either for a thread (`FairExecutor`) or for capacity (`FairLimiter`). Each connection's account
/// also holds its `ConnectionActivity`.
///
/// Large messages reserve their memory from a `MemoryBudget`, and `SnapshotPins` bounds the disk
/// space that slow readers hold. `ConnectionSlots` enforces the connection limit. Whatever any of
/// them denies to a client is recorded in `Refusals`.
///
/// This package performs no I/O and is independent of request types.
@NullMarked
package io.kvorum.server.pipeline.admission;

import org.jspecify.annotations.NullMarked;
