/// Detects that this member's state has diverged from that of its peers, or that its stored data is
/// damaged (decision 19). Start at `DivergenceMonitor` and `Scrubber`.
///
/// | Data | Applied differently | Altered under valid checksums |
/// |---|---|---|
/// | Current keys and values | Comparison | Scrub |
/// | Revision and size counters | Comparison | Comparison, after a restart |
/// | Leases, auth, membership, alarms, version | Comparison | Scrub; after a restart, comparison |
/// | Lease attachments | Scrub | Scrub |
/// | Versions after the compacted revision | Comparison | Scrub, unless both copies are alike |
/// | Earlier versions | Comparison | Only large values |
/// | Tombstones, skip pointers, block counts, times, authors | Undetected | Undetected |
///
/// The compared hashes are kept in memory, so a difference that is overwritten around a restart can
/// be missed. The page cache can hide damage to the log and to blob files from a scrub.
@NullMarked
package io.kvorum.replica.integrity;

import org.jspecify.annotations.NullMarked;
