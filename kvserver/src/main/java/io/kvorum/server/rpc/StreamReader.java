package io.kvorum.server.rpc;

import io.kvorum.mvcc.KeyRange;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.UserProof;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.command.Requester;
import java.util.Optional;

/// The client of a stream, who may read for hours. He has to prove only once who he is: his token
/// may expire meanwhile. But he must have the right to read whenever he gets something, and a new
/// password ends his streams as it ends his tokens.
///
/// Used by one thread at a time.
public final class StreamReader {
  private final AccessControl access;
  private final Caller caller;
  private Optional<UserProof> proof = Optional.empty();

  private StreamReader(AccessControl access, Caller caller) {
    this.access = access;
    this.caller = caller;
  }

  /// Returns the client of the current call.
  public static StreamReader ofCurrentCall(AccessControl access) {
    return new StreamReader(access, Caller.ofCurrentCall());
  }

  /// Returns why the client may not begin to read a range, or nothing if he may.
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

  /// Returns why the client may not go on reading a range, or nothing if he may.
  public Optional<AuthRefusal> refusalToGoOn(KeyRange range) {
    AuthState state = access.state();
    if (!state.isEnabled()) {
      return Optional.empty();
    }
    Optional<Requester> known = proof.flatMap(shown -> shown.userIn(state));
    return known.isPresent() ? refusal(state, known.get(), range) : refusalToBegin(range);
  }

  /// Whether the stream's token is a JWT that was issued within the last few seconds.
  public boolean hasJustIssuedToken() {
    return access.hasJustIssuedToken(caller);
  }

  private static Optional<AuthRefusal> refusal(AuthState state, Requester who, KeyRange range) {
    return state.isEnabled()
        ? state.refusal(who, RequiredAccess.reading(range), (lease, condition) -> false)
        : Optional.empty();
  }
}
