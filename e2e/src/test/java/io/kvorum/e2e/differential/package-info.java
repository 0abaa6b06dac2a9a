/// The differential test. It sends the same random script to an etcd and to a subject, usually
/// Kvorum, through real gRPC connections. All answers and all watch events must be equal, field by
/// field.
///
/// Start reading at [io.kvorum.e2e.differential.DifferentialRun], which sends each
/// [io.kvorum.e2e.differential.Command] to both [io.kvorum.e2e.differential.Peer]s.
/// [io.kvorum.e2e.differential.ExpectedDifferences] lists the differences that are allowed, with
/// their reasons. [io.kvorum.e2e.differential.AnswerForm] removes differences that mean nothing,
/// such as ids, terms and the order of equal elements. [io.kvorum.e2e.differential.ScriptGenerator]
/// and the `...Script` classes create the scripts.
///
/// The script runs on the thread of the test. Answers arrive on the threads of the channels. The
/// lock in [io.kvorum.e2e.differential.WatchLog] guards everything that is recorded about watchers.
@NullMarked
package io.kvorum.e2e.differential;

import org.jspecify.annotations.NullMarked;
