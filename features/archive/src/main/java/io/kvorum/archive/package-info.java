/// The archive: base backups and a stream of changes, in a directory or a bucket (decision 27,
/// spec/archive.md). Start at [ArchiveFeature].
///
/// - Writing, on a member's background threads: [Archiver] → [ArchiveWriter] → [SegmentWriter] →
///   [TimelineWriter] → [ObjectStore].
/// - Restoring, in the command line: [Timeline] selects the objects by their names. Then
///   [ArchiveRestore] → [ArchiveReader] loads the base, and [SegmentReplayer] applies the changes.
@NullMarked
package io.kvorum.archive;

import org.jspecify.annotations.NullMarked;
