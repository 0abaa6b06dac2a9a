/// The Auth service: manages users and roles, and issues tokens (decision 14). Start at
/// [AuthService]. Calls to all services are authorized by `AccessControl` in the `pipeline`
/// package.
///
/// Authenticate: [AuthService] → [Authenticator] → `PasswordHasher`, then `SimpleTokenProvider` or
/// [JwtTokenProvider].
@NullMarked
package io.kvorum.server.service.auth;

import org.jspecify.annotations.NullMarked;
