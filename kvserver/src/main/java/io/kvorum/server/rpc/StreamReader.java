package io.kvorum.server.rpc;

import io.kvorum.mvcc.KeyRange;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.UserProof;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.command.Requester;
import java.util.Optional;

/// Authorizes reads on a long-lived stream. The client is authenticated only once, so the stream
/// survives token expiry, but its permissions are checked before every delivery. A password change
/// invalidates a user's streams as well as their tokens.
///
/// Not thread-safe.
public final class StreamReader {
  private final AccessControl access;
  private final Caller caller;
  private Optional<UserProof> proof = Optional.empty();

  private StreamReader(AccessControl access, Caller caller) {
    this.access = access;
    this.caller = caller;
  }

  /// Returns an authorizer for the current call.
  public static StreamReader ofCurrentCall(AccessControl access) {
    return new StreamReader(access, Caller.ofCurrentCall());
  }

  /// Authenticates the client and authorizes a new read of `range`. Returns the error, or empty if
  /// the read is allowed.
  public Optional<AuthRefusal> refusalToBegin(KeyRange range) {
    AuthState state = access.state();
    Optional<Requester> requester = access.requester(caller, state);
    if (requester.isEmpty()) {
      return Optional.of(AuthRefusal.INVALID_TOKEN);
    }
    Optional<AuthRefusal> refusal = refusal(state, requester.get(), range);
    if (refusal.isEmpty() && requester.get() instanceof Requester.User user) {
      proof = Optional.of(UserProof.of(user, state));
    }
    return refusal;
  }

  /// Reauthorizes an ongoing read of `range`. Returns the error, or empty if the read can continue.
  public Optional<AuthRefusal> refusalToGoOn(KeyRange range) {
    AuthState state = access.state();
    if (!state.isEnabled()) {
      return Optional.empty();
    }
    Optional<Requester> known = proof.flatMap(shown -> shown.userIn(state));
    return known.isPresent() ? refusal(state, known.get(), range) : refusalToBegin(range);
  }

  /// Returns whether the stream's token is a JWT issued in the last few seconds.
  public boolean hasJustIssuedToken() {
    return access.hasJustIssuedToken(caller);
  }

  private static Optional<AuthRefusal> refusal(AuthState state, Requester who, KeyRange range) {
    return state.isEnabled()
        ? state.refusal(who, RequiredAccess.reading(range), (lease, condition) -> false)
        : Optional.empty();
  }
}
