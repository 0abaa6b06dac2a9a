/// Consistency checkers for the histories that clients record (spec/raft.md §6.2). They are pure
/// functions and do no I/O.
@NullMarked
package io.kvorum.e2e.history;

import org.jspecify.annotations.NullMarked;
