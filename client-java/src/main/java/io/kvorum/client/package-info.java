/// The Java client for Kvorum and etcd. Start reading at [KvorumClient].
///
/// Every public type in this package is API. The package-private classes implement it on top of
/// `client-core`, which owns the connections (decision 22).
@NullMarked
package io.kvorum.client;

import org.jspecify.annotations.NullMarked;
