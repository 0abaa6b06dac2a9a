/// Checks whether a correct cluster could have given the answers that clients recorded
/// (spec/raft.md §6.2). The checks are functions of recorded values, and use no network.
@NullMarked
package io.kvorum.e2e.history;

import org.jspecify.annotations.NullMarked;
