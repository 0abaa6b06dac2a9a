/// The server of `kvorum console` (decision 55). It is not part of a member, but reuses a member's
/// client port, JSON gateway, and static files.
///
/// [ConsoleProxy] gives the gateway services whose calls pass the [TokenInterceptor] and are then
/// relayed to the cluster by a [ForwardedCall].
@NullMarked
package io.kvorum.server.proxy;

import org.jspecify.annotations.NullMarked;
