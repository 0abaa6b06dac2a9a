package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import io.kvorum.proto.auth.User;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.command.Principal;
import java.util.Optional;

/// The user that a client authenticated as at the start of a long-lived call. It survives token
/// expiry but is invalidated by a password change.
///
/// @param passwordHash the user's password hash at that time, or empty if there was none
/// @param isCurrent whether the credentials had the current auth revision at that time. If not,
///   they keep resolving to an outdated revision, so that they give no access to keys, as in etcd
record AuthenticatedUser(String user, Optional<ByteString> passwordHash, boolean isCurrent) {
  /// Older than every auth revision.
  private static final long STALE_REVISION = 0;

  static AuthenticatedUser of(Principal.User user, AuthState state) {
    return new AuthenticatedUser(
        user.name(), findPasswordHash(user.name(), state), user.authRevision() >= state.revision());
  }

  private static Optional<ByteString> findPasswordHash(String user, AuthState state) {
    return state.user(user).map(User::getPassword);
  }

  /// Returns the user, or empty if this authentication is no longer valid.
  Optional<Principal> resolve(AuthState state) {
    return findPasswordHash(user, state).equals(passwordHash)
        ? Optional.of(new Principal.User(user, isCurrent ? state.revision() : STALE_REVISION))
        : Optional.empty();
  }
}
