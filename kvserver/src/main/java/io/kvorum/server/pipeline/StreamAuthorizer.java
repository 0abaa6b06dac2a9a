package io.kvorum.server.pipeline;

import io.kvorum.mvcc.KeyRange;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Principal;
import java.util.Optional;

/// Authorizes reads on a long-lived stream. The client is authenticated only once, so the stream
/// survives token expiry, but its permissions are checked before every delivery. A password change
/// invalidates a user's streams as well as their tokens.
///
/// Not thread-safe.
public final class StreamAuthorizer {
  private final AccessControl access;
  private final ClientCredentials clientCredentials;
  private final Optional<AuditedCall> auditedCall = AuditedCall.current();
  private Optional<AuthenticatedUser> authenticatedUser = Optional.empty();

  private StreamAuthorizer(AccessControl access, ClientCredentials clientCredentials) {
    this.access = access;
    this.clientCredentials = clientCredentials;
  }

  /// Returns an authorizer for the current call.
  public static StreamAuthorizer forCurrentCall(AccessControl access) {
    return new StreamAuthorizer(access, ClientCredentials.current());
  }

  /// Authenticates the client and authorizes a new read of `range`. Returns the error, or empty if
  /// the read is allowed.
  public Optional<AuthError> authorize(KeyRange range) {
    AuthState state = access.state();
    Optional<Principal> principal = access.principal(clientCredentials, state);
    if (principal.isEmpty()) {
      return audit(range, Optional.of(access.tokenError(clientCredentials)));
    }
    Optional<AuthError> rejection = checkPermission(state, principal.get(), range);
    if (rejection.isEmpty() && principal.get() instanceof Principal.User user) {
      authenticatedUser = Optional.of(AuthenticatedUser.of(user, state));
    }
    return rejection;
  }

  /// Reauthorizes an ongoing read of `range`. Returns the error, or empty if the read can continue.
  public Optional<AuthError> reauthorize(KeyRange range) {
    AuthState state = access.state();
    if (!state.isEnabled()) {
      return Optional.empty();
    }
    Optional<Principal> cachedPrincipal =
        authenticatedUser.flatMap(cached -> cached.resolve(state));
    return cachedPrincipal.isPresent()
        ? checkPermission(state, cachedPrincipal.get(), range)
        : authorize(range);
  }

  /// Returns whether the stream's token is a JWT issued in the last few seconds. If such a token is
  /// already outdated, it has raced with an auth change, and the client can succeed with a new one.
  public boolean hasFreshToken() {
    return access.hasRecentlyIssuedToken(clientCredentials);
  }

  private Optional<AuthError> checkPermission(
      AuthState state, Principal principal, KeyRange range) {
    return state.isEnabled()
        ? audit(
            range,
            state.authorize(principal, RequiredAccess.forRange(range), (lease, condition) -> false))
        : Optional.empty();
  }

  private Optional<AuthError> audit(KeyRange range, Optional<AuthError> rejection) {
    if (rejection.isPresent() && auditedCall.isPresent()) {
      auditedCall.get().recordDenial(range, rejection.get());
    }
    return rejection;
  }
}
