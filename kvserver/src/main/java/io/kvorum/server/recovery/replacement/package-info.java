/// The starting member's side of `--auto-replace` (decision 16). Start at [AutoReplace].
///
/// [ReportCollector] asks the peers what they know, [StartupPolicy] decides what that means for the
/// data directory, and [StartupLoop] acts on the decision until the member can start. All of this
/// blocks the thread that starts the member. [StalenessMonitor] keeps watch afterward.
@NullMarked
package io.kvorum.server.recovery.replacement;

import org.jspecify.annotations.NullMarked;
