/// Differential tests. The same random script is sent over gRPC to etcd and to a subject, usually
/// Kvorum. All responses and watch events must match field by field.
///
/// Start with [io.kvorum.e2e.differential.DifferentialRun], which sends each
/// [io.kvorum.e2e.differential.Command] to both [io.kvorum.e2e.differential.ServerDriver]s.
/// [io.kvorum.e2e.differential.ExpectedDifferences] lists the allowed differences and their
/// reasons. [io.kvorum.e2e.differential.ResultNormalizer] removes insignificant ones, such as IDs,
/// terms and the order of ties. [io.kvorum.e2e.differential.ScriptGenerator] and the `...Script`
/// classes generate the scripts.
///
/// The script runs on the test thread, and responses arrive on channel threads. The lock in
/// [io.kvorum.e2e.differential.WatchLog] guards all recorded watch state.
@NullMarked
package io.kvorum.e2e.differential;

import org.jspecify.annotations.NullMarked;
