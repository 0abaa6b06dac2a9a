/// Takes over etcd's data directory, and hands it back (decision 29). Start at [AdoptionFeature].
/// Everything runs on the thread that starts the member.
///
/// - Agreeing with the peers on whose log continues: [Adoption] polls them, and [AdoptionPolicy]
///   decides.
/// - Converting the data: [EtcdImporter] → [EtcdMember] → `StoreRestorer` and [TailReplayer].
///   [EtcdDirectory] moves etcd's files.
/// - The way back: [Revert] → [EtcdExporter].
@NullMarked
package io.kvorum.adoption;

import org.jspecify.annotations.NullMarked;
