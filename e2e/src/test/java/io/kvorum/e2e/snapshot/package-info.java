/// Tests members that have fallen so far behind that they need a snapshot from the leader.
@NullMarked
package io.kvorum.e2e.snapshot;

import org.jspecify.annotations.NullMarked;
