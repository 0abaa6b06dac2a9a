/// Alarms, the storage quota, automatic compaction and corruption checks (etcd API: Maintenance).
///
/// [AlarmCommands] runs on the apply thread. [AutoCompactor] and [CorruptionChecker] are driven by
/// the member's timer and act only on the leader (decision 14). [AlarmDisarmer] and
/// [QuotaCompactor] act on any member, for its own quota (decision 56).
@NullMarked
package io.kvorum.replica.maintenance;

import org.jspecify.annotations.NullMarked;
