/// Admission control: what each client may hold in memory, and whose work runs next (decisions 38
/// and 39).
///
/// Start reading at `ClientBudget`. Every connection has a `ConnectionAccount` there, and every
/// call a `CallAccount`, which also says on whose behalf the call runs (`ClientId`). Work waits in
/// a `FairQueue`: for a thread in a `FairExecutor`, and for capacity in a `FairLimiter`.
///
/// This package does no I/O and knows nothing about the requests themselves.
@NullMarked
package io.kvorum.server.admission;

import org.jspecify.annotations.NullMarked;
