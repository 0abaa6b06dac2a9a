/// The Auth service: manages users and roles, and issues tokens (decision 28). Start at
/// [AuthService]. Calls to all services are authorized by `AccessControl` in the `rpc` package.
@NullMarked
package io.kvorum.server.auth;

import org.jspecify.annotations.NullMarked;
