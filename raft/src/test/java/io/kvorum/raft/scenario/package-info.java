/// Data-driven Raft tests in `src/test/resources/scenarios/*.scenario`. Each file describes what it
/// tests, then drives the members with one command per line and asserts on their state. Nothing
/// runs implicitly. The `README.md` next to the files describes the grammar.
///
/// Start at [io.kvorum.raft.scenario.ScenarioTest], then `World` (commands) and `Expectations`
/// (`expect` assertions). `InvariantChecker` checks the invariants after every line.
@NullMarked
package io.kvorum.raft.scenario;

import org.jspecify.annotations.NullMarked;
