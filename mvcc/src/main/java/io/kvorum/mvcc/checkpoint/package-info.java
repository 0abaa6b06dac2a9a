/// Reads a store's full state and history in the order required for a backup.
///
/// Compaction can drop history files from under a reader of the live store, but not from a
/// checkpoint, which holds its own hard links. Usable from any thread; nothing here touches the
/// live store.
///
/// Start with [io.kvorum.mvcc.checkpoint.CheckpointReader].
@NullMarked
package io.kvorum.mvcc.checkpoint;

import org.jspecify.annotations.NullMarked;
