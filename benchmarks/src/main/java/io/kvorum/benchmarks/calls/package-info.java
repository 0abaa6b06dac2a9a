/// The suite `benchmarks/compare calls`, which times each kind of call beside etcd. Start at
/// [io.kvorum.benchmarks.calls.CallsSuite]. A `Store` generates the data, a `Call` says what to
/// send, and a `Client` sends it through one interface. `RowTimer` measures each combination.
///
/// The admin API has no counterpart in etcd, nor has the embedded server, which gets only the small
/// store. `MemberPromote`, `MoveLeader`, and `Downgrade` need a cluster, and are not timed. Nor is
/// `Defragment`.
@NullMarked
package io.kvorum.benchmarks.calls;

import org.jspecify.annotations.NullMarked;
