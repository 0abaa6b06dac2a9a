/// Serves the web console (decision 26). [ConsoleEndpoint] sends its static files.
///
/// [ConsoleProxy] is the server of `kvorum console`, which is not part of a member. It gives a JSON
/// gateway services whose calls pass the [TokenInterceptor], and are then relayed to the cluster by
/// a [ForwardedCall].
@NullMarked
package io.kvorum.admin.console;

import org.jspecify.annotations.NullMarked;
