/// Reads a store's full state and history in the order required for a backup.
///
/// Compaction can delete history files while the live store is being read, but a checkpoint is
/// unaffected because it holds its own hard links. These classes never access the live store and
/// may be used from any thread.
///
/// Start with [io.kvorum.mvcc.checkpoint.CheckpointReader].
@NullMarked
package io.kvorum.mvcc.checkpoint;

import org.jspecify.annotations.NullMarked;
