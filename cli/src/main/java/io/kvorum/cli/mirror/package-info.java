/// `kvorum mirror`: copies the keys of another cluster to this one, and follows their changes.
///
/// [Mirror] works in rounds. Each round begins with the [ProgressMarker] that is stored here, makes
/// the keys equal to those of the source ([KeyDiff]), and then copies one change after the other
/// ([WritePipeline]). Whatever is unexpected ends the round ([ResyncException]), and the next one
/// finds out what is missing. [MirroredLeases] keeps the leases of the copied keys alive.
///
/// Everything belongs to the main thread. Only [SourceEvents] gets its events on threads of the
/// client.
@NullMarked
package io.kvorum.cli.mirror;

import org.jspecify.annotations.NullMarked;
