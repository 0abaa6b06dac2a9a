/// Implements the Doctor call (spec/admin.md §6). Start at [Doctor].
///
/// [HealthRecorder] observes a member, and [HealthReporter] turns its state into a report and
/// collects those of all members. [Diagnosis] and its checks are pure functions of the reports.
///
/// [ClusterMonitor] polls for the same reports, to export the failure tolerance. Nothing here acts
/// on a diagnosis.
@NullMarked
package io.kvorum.server.admin.doctor;

import org.jspecify.annotations.NullMarked;
