/// The Cluster service: lists and changes the members of the cluster. Handlers run on the event
/// loop of their connection.
///
/// A change passes through [ClusterService] → `ReconfigurationValidator` → `ChangeRouter`, and on
/// the leader, `MemberChangeProposer` → `ConfigChanger`. Every member applies it in
/// `MembershipCommands`.
@NullMarked
package io.kvorum.server.service.cluster;

import org.jspecify.annotations.NullMarked;
