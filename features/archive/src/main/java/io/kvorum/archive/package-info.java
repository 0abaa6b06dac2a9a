/// Continuous backup to a directory or a bucket, and restore to any point that it covers (decision
/// 27, spec/archive.md). Start at [ArchiveFeature].
///
/// The code uses these terms:
///
/// - An *object* is an immutable file in the archive. There is no manifest: an object's name says
///   everything that is needed to plan a restore ([ArchiveObject]).
/// - A *base* is an object with a full backup.
/// - A *segment* is an object with the changes since the previous segment, its *parent*. Segments
///   that are linked in this way form a *chain*. A restore loads a base, and replays a chain on it.
/// - A *merged* segment repeats the changes of several small ones, and takes their place in the
///   chain ([SegmentWriter]).
/// - A *timeline* is a directory with the objects of one history. A cluster that finds objects from
///   another history in its timeline, such as those of a clone, starts a new one
///   ([TimelineSelector]).
/// - The *writer* is the member that adds objects. For a bucket, that is the leader. With a
///   directory, every member is the writer of its own subdirectory, which is called its *copy*.
/// - The *recipients* are the public keys that objects are encrypted to.
///
/// There are two main paths:
///
/// - Writing, on a member's background threads: [Archiver] → [ArchiveWriter] → [SegmentWriter] →
///   [TimelineWriter] → [ObjectStore]. The [ArchiveScrubber] reads the objects back.
/// - Restoring, in the command line: [Timeline] selects the objects by their names, after
///   [TimeResolver] has turned any time into a revision. Then [ArchiveRestore] → [ArchiveReader]
///   loads the base from [ObjectDownloader], and [SegmentReplayer] applies the changes.
///
/// A deposed leader's last upload is harmless, because it is committed data too, so an election
/// needs no new timeline. Every member writes to a directory because that is usually local, and
/// would otherwise be empty on the machines that survive.
///
/// Names are outside input. A name that agrees with the cluster's history is taken for one of its
/// own, so forged bases count toward `--archive-keep`, and postpone real ones. They cannot shorten
/// the real history to less than `--archive-min-age`, because the [Pruner] keeps the latest base of
/// that age that its member has written itself.
///
/// Objects that only earlier points need are not read back. Damage is healed only once the new base
/// is complete, and until then the small and the merged segments stand in for each other.
@NullMarked
package io.kvorum.archive;

import org.jspecify.annotations.NullMarked;
