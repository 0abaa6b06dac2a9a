/// The Cluster service: lists and changes the members of the cluster. Handlers run on the event
/// loop of their connection. `LeaderPriorityGuard` moves leadership to the preferred members.
@NullMarked
package io.kvorum.server.cluster;

import org.jspecify.annotations.NullMarked;
