package io.kvorum.server.rpc;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.kvorum.replica.auth.UserProof;
import io.kvorum.server.net.ClientPort;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What the client that made a call has said about itself (spec/api.md §5.1). [AccessControl] finds
/// out which user that is.
///
/// [CallChecks] puts the caller into the gRPC context of the call. All callbacks of unary and
/// streaming calls run in this context. [ConfirmedReads] and the read threads take it over, so the
/// caller is still known when a command is proposed or a read runs.
///
/// @param token the token that the client received when it logged in
/// @param commonName the name in the certificate of the connection, if certificates identify users
///   and there is no token
/// @param proof which user the client has shown to be, if that is remembered
public record Caller(
    Optional<String> token, Optional<String> commonName, Optional<UserProof> proof) {
  private static final Metadata.Key<String> TOKEN = key("token");
  private static final Metadata.Key<String> AUTHORIZATION = key("authorization");
  private static final String SCHEME = "Bearer ";

  /// Is set if a gateway passes on the call of somebody else. The certificate is the gateway's
  /// then.
  private static final Metadata.Key<String> GATEWAY = key("grpcgateway-accept");

  private static final Caller UNKNOWN = new Caller(Optional.empty(), Optional.empty());
  private static final Context.Key<Caller> CURRENT =
      Context.keyWithDefault("kvorum-caller", UNKNOWN);

  Caller(Optional<String> token, Optional<String> commonName) {
    this(token, commonName, Optional.empty());
  }

  /// Returns the caller of the call for which the current thread works.
  public static Caller ofCurrentCall() {
    return CURRENT.get();
  }

  /// Returns the caller of a call that begins.
  static Caller of(Metadata headers, Attributes connection) {
    String token = first(headers, TOKEN);
    String credential = token == null ? first(headers, AUTHORIZATION) : token;
    if (credential != null) {
      return new Caller(
          Optional.of(
              credential.startsWith(SCHEME) ? credential.substring(SCHEME.length()) : credential),
          Optional.empty());
    }
    @Nullable String commonName = connection.get(ClientPort.COMMON_NAME);
    return commonName == null || headers.containsKey(GATEWAY)
        ? UNKNOWN
        : new Caller(Optional.empty(), Optional.of(commonName));
  }

  /// Returns the first value of a header, as etcd does.
  private static @Nullable String first(Metadata headers, Metadata.Key<String> key) {
    @Nullable Iterable<String> values = headers.getAll(key);
    return values == null ? null : values.iterator().next();
  }

  /// Starts a call whose handler can ask for its caller with [#ofCurrentCall()].
  <Q, A> ServerCall.Listener<Q> start(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> handler) {
    return token.isEmpty() && commonName.isEmpty()
        ? handler.startCall(call, headers)
        : Contexts.interceptCall(
            Context.current().withValue(CURRENT, this), call, headers, handler);
  }

  /// Returns this caller, who need not show again who he is.
  Caller remembering(UserProof shown) {
    return new Caller(token, commonName, Optional.of(shown));
  }

  /// Returns the context of the current call, with this caller.
  Context context() {
    return Context.current().withValue(CURRENT, this);
  }

  /// Leaves out the token, because it is a secret and must not appear in log messages.
  @Override
  public String toString() {
    return token.isPresent() ? "a caller with a token" : "a caller without a token";
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
