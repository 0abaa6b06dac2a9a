/// The states of a server, from its start to its end. Start at [ServerState], whose transitions are
/// a pure function of [LifecycleEvent]s. `Supervisor` acts on them, and the client port, the health
/// checks and the metrics report them.
///
/// ```
///            ┌────────────────────────── recovered ───────────────────────────┐
///            ▼                                                                │
///  ───▶ Checking ─────────────┬─▶ CatchingUp ─────▶ Serving ── damaged ─▶ Repairing
///        │  │ empty           │    │   ▲    │          │                      │ stale
///        │  └─▶ Bootstrapping ┘    ▼   │    ▼          │                      ▼
///        │            WaitingForQuorum ┘   Rejected ───┴─────── stale ──▶ Replacing ──▶ Checking
///        └───────────────────────────── stale ────────────────────────────────▲
/// ```
///
/// These are the usual paths. In a busy cluster, `WarmingUp` comes before `Serving`. Damage or
/// staleness can be found in any state up to `Serving`, and any state can end in `Removed`,
/// `Failed`, or `Stopping`.
@NullMarked
package io.kvorum.server.lifecycle;

import org.jspecify.annotations.NullMarked;
