/// The replicated service: etcd's semantics on top of Raft and the MVCC store, independent of gRPC,
/// Netty and flags. This module is internal; applications use `KvorumServer`.
///
/// A write passes through `proposal`, the Raft log and `apply`, which dispatches it to one of the
/// feature packages: `kv`, `lease`, `auth`, `membership` or `maintenance`. A linearizable read
/// waits in `read`. `data` owns the files on disk.
@NullMarked
package io.kvorum.replica;

import org.jspecify.annotations.NullMarked;
