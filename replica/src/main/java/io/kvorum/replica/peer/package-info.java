/// Requests between members that bypass the Raft log, such as forwarded keep-alives and hash
/// comparisons. Start at [PeerRpc], which matches responses to requests over the peer transport. It
/// is thread-safe and never blocks. [PeerBroadcaster] sends a request to all members.
@NullMarked
package io.kvorum.replica.peer;

import org.jspecify.annotations.NullMarked;
