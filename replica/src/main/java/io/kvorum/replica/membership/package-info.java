/// Membership changes, leadership transfer and the cluster version (etcd API: Cluster).
///
/// A change is validated by [ReconfigurationValidator], routed to the leader by [ChangeRouter],
/// proposed by [MemberChangeProposer], and applied on the apply thread by [MembershipCommands]. The
/// other classes are thread-safe unless documented otherwise.
@NullMarked
package io.kvorum.replica.membership;

import org.jspecify.annotations.NullMarked;
