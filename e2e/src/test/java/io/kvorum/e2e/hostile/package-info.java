/// Attacks real server processes with hostile clients, and checks that the members survive and keep
/// serving well-behaved clients.
///
/// Start with [Attack], the catalog of hostile clients. An [Attacker] runs one of them against a
/// member of a [Testbed], and [HostileSoakIT] combines them at random.
@NullMarked
package io.kvorum.e2e.hostile;

import org.jspecify.annotations.NullMarked;
