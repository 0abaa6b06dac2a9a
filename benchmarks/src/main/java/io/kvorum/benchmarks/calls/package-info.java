/// The suite `benchmarks/compare calls`, which times each kind of call beside etcd. Start at
/// [io.kvorum.benchmarks.calls.CallsSuite]. A `Store` generates the data, a `Call` says what to
/// send, and a `Client` sends it through one interface. `RowTimer` measures each combination.
@NullMarked
package io.kvorum.benchmarks.calls;

import org.jspecify.annotations.NullMarked;
