/// `kvorum snapshot`: saves, inspects and restores backups, with the flags of etcdctl and etcdutl.
/// [SnapshotCommand] is the entry point.
@NullMarked
package io.kvorum.cli.snapshot;

import org.jspecify.annotations.NullMarked;
