/// Serves etcd's `v3lockpb.Lock` and `v3electionpb.Election` (spec/api.md §3.8): locks and
/// elections for clients that do not implement them with keys and leases themselves.
///
/// The services use the package [io.kvorum.client.coordination] of the Java client, which has the
/// rules of locks and elections. [CallerStores] carries out its requests in the name of the caller.
/// A [QueuedCall] that waits has two watchers in the store, and no thread.
///
/// Start reading at [LockService].
@NullMarked
package io.kvorum.server.lock;

import org.jspecify.annotations.NullMarked;
