/// Serves the web console (decision 26). [ConsoleEndpoint] sends its static files.
///
/// [ConsoleProxy] is the server of `kvorum console`, which is not part of a member. It gives a JSON
/// gateway services whose calls pass the [TokenInterceptor], and are then relayed to the cluster by
/// a [ForwardedCall].
///
/// Any local user can reach that server's port, which is why its calls need a token. A duplicated
/// browser tab has a copy of the user's auth token, and etcd's API cannot revoke one. Signing out
/// therefore changes a random value in the origin's local storage, which every tab watches.
@NullMarked
package io.kvorum.admin.console;

import org.jspecify.annotations.NullMarked;
