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
///
/// A directory from `etcdutl snapshot restore` is imported without a bump of its revision, because
/// etcdutl has applied its own flags, and other members may be etcd's. The import creates nothing
/// outside `member`, since recovery scripts delete only that before they restore again.
///
/// For the membership, the WAL and its latest snapshot overrule the database, which etcd 3.5 does
/// not keep current. A directory with both servers' logs is refused, because nothing shows which
/// has the later writes.
@NullMarked
package io.kvorum.adoption;

import org.jspecify.annotations.NullMarked;
