package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import io.kvorum.replica.command.Principal;
import java.util.Optional;

/// Resolves auth tokens to users. Thread-safe.
public interface TokenProvider {
  /// Returns the token's user, or empty if the token is malformed, unknown or expired.
  ///
  /// @param authRevision the current auth revision
  Optional<Principal.User> resolve(String token, long authRevision);

  /// Returns whether an unknown token could become valid once this member applies more entries.
  boolean mayBecomeValid(String token, long appliedIndex);

  /// Returns whether this is a valid JWT that a member has issued for the password with this hash.
  default boolean isIssuedFor(String token, ByteString passwordHash) {
    return false;
  }

  /// Returns whether this is a valid JWT issued within the last few seconds.
  default boolean isRecentlyIssued(String token) {
    return false;
  }
}
