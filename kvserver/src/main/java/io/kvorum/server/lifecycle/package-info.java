/// The states of a server, from its start to its end. Start at [ServerState], whose transitions are
/// a pure function of [LifecycleEvent]s. `Supervisor` acts on them, and the client port, the health
/// checks and the metrics report them.
@NullMarked
package io.kvorum.server.lifecycle;

import org.jspecify.annotations.NullMarked;
