package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import io.kvorum.proto.auth.User;
import io.kvorum.replica.command.Requester;
import java.util.Optional;

/// A client has shown which user it is, at the beginning of a call that lasts. It need not do that
/// again when its token has expired, but when the user gets another password.
///
/// @param password the hash of the password that the user had then; empty if he had none
/// @param isCurrent whether the credentials had the current auth revision then. An outdated JWT may
///   predate that password, so it stays outdated
public record UserProof(String user, Optional<ByteString> password, boolean isCurrent) {
  /// Older than every auth revision.
  private static final long OUTDATED = 0;

  public static UserProof of(Requester.User user, AuthState state) {
    return new UserProof(
        user.name(), passwordOf(user.name(), state), user.authRevision() >= state.revision());
  }

  private static Optional<ByteString> passwordOf(String user, AuthState state) {
    return state.user(user).map(User::getPassword);
  }

  /// Returns the user, or nothing if this proves nothing any more.
  public Optional<Requester> userIn(AuthState state) {
    return passwordOf(user, state).equals(password)
        ? Optional.of(new Requester.User(user, isCurrent ? state.revision() : OUTDATED))
        : Optional.empty();
  }
}
