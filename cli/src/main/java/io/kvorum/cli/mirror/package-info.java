/// `kvorum mirror`: copies the keys of another cluster to this one, and follows their changes.
///
/// [Mirror] works in rounds. Each round begins with the [Progress] that is stored here, makes the
/// keys equal to those of the source ([Comparison]), and then copies one change after the other
/// ([OrderedWrites]). Whatever is unexpected ends the round ([BeginAgain]), and the next one finds
/// out what is missing. [CopiedLeases] keeps the leases of the copied keys alive.
///
/// Everything belongs to the main thread. Only [Arrivals] gets its events on threads of the client.
@NullMarked
package io.kvorum.cli.mirror;

import org.jspecify.annotations.NullMarked;
