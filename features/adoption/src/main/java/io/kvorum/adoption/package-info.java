/// Takes over etcd's data directory, and hands it back (decision 29). Start at [AdoptionFeature].
/// An adoption runs on the thread that starts the member, and a revert in the command line's
/// process.
///
/// - Agreeing with the peers on whose log continues: [Adoption] polls them, and [AdoptionPolicy]
///   decides.
/// - Converting the data: [EtcdImporter] → [EtcdMember] → `StoreRestorer` and [TailReplayer].
///   [EtcdDirectory] moves etcd's files.
/// - Reading etcd's write-ahead log (WAL): [EtcdWal] → [WalFileReader] and [WalSummary].
/// - Handing the directory back: [Revert] → [EtcdExporter].
@NullMarked
package io.kvorum.adoption;

import org.jspecify.annotations.NullMarked;
