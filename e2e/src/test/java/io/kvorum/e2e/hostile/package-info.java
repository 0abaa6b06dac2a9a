/// Attacks real server processes with hostile clients, and checks that the members survive and that
/// well-behaved clients are still served.
///
/// Start reading at [Attack], the catalog of hostile clients. An [Attacker] runs one of them
/// against a member of a [Testbed], and [HostileSoakIT] combines them at random.
@NullMarked
package io.kvorum.e2e.hostile;

import org.jspecify.annotations.NullMarked;
