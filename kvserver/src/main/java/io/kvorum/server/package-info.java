/// Kvorum as a library. Start at [io.kvorum.server.KvorumServer].
///
/// The public types of this package are the entire API. All subpackages are internal, even where
/// their types are public, and may change in any release.
///
/// To read the implementation, start at `Member`, which assembles the components in order.
/// `MemberHost` owns the listeners, and `Supervisor` starts and recovers the member behind them.
@NullMarked
package io.kvorum.server;

import org.jspecify.annotations.NullMarked;
