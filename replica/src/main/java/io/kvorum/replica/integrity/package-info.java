/// Detects that this member's state has diverged from that of its peers, or that its stored data is
/// damaged (decision 19). Start at `DivergenceMonitor` and `Scrubber`.
@NullMarked
package io.kvorum.replica.integrity;

import org.jspecify.annotations.NullMarked;
