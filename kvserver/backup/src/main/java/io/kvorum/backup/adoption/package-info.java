/// Takes over etcd's data directory, and hands it back (decision 66). This package is internal.
///
/// [EtcdImporter] reads and converts one member's files, and [EtcdDirectory] moves them. The server
/// decides with its peers whose data is converted. [Revert] is the way back. All classes are
/// confined to one thread.
@NullMarked
package io.kvorum.backup.adoption;

import org.jspecify.annotations.NullMarked;
