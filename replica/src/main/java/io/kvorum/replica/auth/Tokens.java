package io.kvorum.replica.auth;

import io.kvorum.replica.command.Requester;
import java.util.Optional;

/// Tells to whom the tokens of clients belong. Safe for any thread.
public interface Tokens {
  /// Returns the user to whom a token belongs; empty if the token is malformed, unknown or expired.
  ///
  /// @param authRevision the revision of the users and roles now
  Optional<Requester.User> owner(String token, long authRevision);

  /// Whether a token that has no owner may get one when this member has applied more entries.
  boolean mayFollow(String token, long appliedIndex);

  /// Whether this is a valid JWT that was issued within the last few seconds.
  default boolean isJustIssued(String token) {
    return false;
  }
}
