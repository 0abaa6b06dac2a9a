/// The guarantees of watches and leases, as checkers that both the nemesis and the cluster
/// simulator use. Each reports its violations to a callback. None is thread-safe.
@NullMarked
package io.kvorum.common.check;

import org.jspecify.annotations.NullMarked;
