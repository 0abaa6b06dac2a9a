/// The Java client for Kvorum and etcd. Start reading at [KvorumClient].
///
/// Every public type in this package is API. The package-private classes implement it on top of
/// `client-core`, which owns the connections (decision 22).
///
/// Options are views: a namespace, a timeout, or a revision yields the same operations with one
/// thing changed, so options compose without multiplying methods. Data that may grow is not a
/// record, which could never gain a component. Caches, permits, and registrations check their keys
/// after a reconnect, because a restore changes them without any event.
///
/// A client has its own I/O thread and no buffer pool. gRPC's shared threads and Netty's
/// thread-locals would keep an undeployed application's class loader alive.
@NullMarked
package io.kvorum.client;

import org.jspecify.annotations.NullMarked;
