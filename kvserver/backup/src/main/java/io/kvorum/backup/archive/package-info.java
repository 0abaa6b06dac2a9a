/// The archive: base backups and a stream of changes, in a directory or a bucket (decision 69,
/// spec/archive.md).
///
/// [io.kvorum.backup.archive.Archiver] writes it on a member's background threads.
/// [io.kvorum.backup.archive.ArchiveReader] reads it in the command line. A
/// [io.kvorum.backup.archive.Timeline] knows from the names of the objects what can be restored.
@NullMarked
@CheckReturnValue
package io.kvorum.backup.archive;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
