/// Admission control: per-client memory accounting and fair scheduling (decision 13). Its purpose
/// is to make overload affect the client that causes it, and not whichever client comes next.
///
/// Resources are divided among *tenants*, and then among the connections of each tenant. A `Tenant`
/// is an authenticated user, or all anonymous clients at one address. To *charge* memory is to
/// record that a client uses it, and to *evict* a connection is to close it for the sake of others.
///
/// Start with `MemoryLedger`. It tracks a `ConnectionAccount` per connection and a `CallAccount`
/// per call, which also identifies the client (`ClientId`). Pending work waits in a `FairQueue`,
/// either for a thread (`FairExecutor`) or for capacity (`FairLimiter`). Each connection's account
/// also holds its `ConnectionActivity`.
///
/// A response takes what is spare in a `SparePool`. Only a large upload waits, for its
/// `Reservation` in the `UploadQueue`. `VictimRule` decides who loses memory when there is too
/// little. `SnapshotPins` bounds the disk space that slow readers hold, and `ConnectionSlots` the
/// number of connections. Whatever any of them denies to a client is recorded in `Refusals`.
///
/// This package performs no I/O and is independent of request types.
@NullMarked
package io.kvorum.server.admission;

import org.jspecify.annotations.NullMarked;
