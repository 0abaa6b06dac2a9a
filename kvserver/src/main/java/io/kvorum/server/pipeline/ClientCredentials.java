package io.kvorum.server.pipeline;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.kvorum.server.transport.grpc.ClientPort;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The credentials that a client presented with a call (spec/api.md §5.1). [AccessControl] resolves
/// them to a user.
///
/// [CallStarter] stores them in the call's gRPC context, in which all unary and streaming callbacks
/// run. [ReadIndexBarrier] and the read pools propagate that context, so the credentials are still
/// available when a command is proposed or a read executes.
///
/// @param token the token returned by `Authenticate`
/// @param commonName the common name of the client certificate, if certificate authentication is
///   enabled and there is no token
/// @param authenticatedUser the cached result of an earlier authentication, if any
record ClientCredentials(
    Optional<String> token,
    Optional<String> commonName,
    Optional<AuthenticatedUser> authenticatedUser) {
  private static final Metadata.Key<String> TOKEN = key("token");
  private static final Metadata.Key<String> AUTHORIZATION = key("authorization");
  private static final String SCHEME = "Bearer ";

  /// The longest common name that is recorded as the author of a change. It is bounded because it
  /// is stored with every version of a key. X.509 allows only half as much.
  private static final int MAX_AUTHOR_LENGTH = 128;

  /// Present if a gateway is proxying the call, in which case the certificate is the gateway's.
  private static final Metadata.Key<String> GATEWAY = key("grpcgateway-accept");

  private static final ClientCredentials NONE =
      new ClientCredentials(Optional.empty(), Optional.empty());
  private static final Context.Key<ClientCredentials> CURRENT =
      Context.keyWithDefault("kvorum-credentials", NONE);

  ClientCredentials(Optional<String> token, Optional<String> commonName) {
    this(token, commonName, Optional.empty());
  }

  /// Returns the credentials in the current gRPC context.
  static ClientCredentials current() {
    return CURRENT.get();
  }

  /// Extracts the credentials of a new call.
  static ClientCredentials of(Metadata headers, Attributes connection) {
    String token = firstHeader(headers, TOKEN);
    String credential = token == null ? firstHeader(headers, AUTHORIZATION) : token;
    if (credential != null) {
      return new ClientCredentials(
          Optional.of(
              credential.startsWith(SCHEME) ? credential.substring(SCHEME.length()) : credential),
          Optional.empty());
    }
    @Nullable String commonName = connection.get(ClientPort.COMMON_NAME);
    return commonName == null || headers.containsKey(GATEWAY)
        ? NONE
        : new ClientCredentials(Optional.empty(), Optional.of(commonName));
  }

  /// Returns the first value of a header, as etcd does.
  private static @Nullable String firstHeader(Metadata headers, Metadata.Key<String> key) {
    @Nullable Iterable<String> values = headers.getAll(key);
    return values == null ? null : values.iterator().next();
  }

  /// Starts a call with these credentials available through [#current()].
  <ReqT, RespT> ServerCall.Listener<ReqT> start(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> handler) {
    return token.isEmpty() && commonName.isEmpty()
        ? handler.startCall(call, headers)
        : Contexts.interceptCall(
            Context.current().withValue(CURRENT, this), call, headers, handler);
  }

  /// Returns the name to record for the changes of a client that is not authenticated as a user.
  Optional<String> authorName() {
    return commonName.filter(name -> name.length() <= MAX_AUTHOR_LENGTH);
  }

  /// Returns a copy that does not need to be authenticated again.
  ClientCredentials withAuthenticatedUser(AuthenticatedUser user) {
    return new ClientCredentials(token, commonName, Optional.of(user));
  }

  /// Returns the current gRPC context with these credentials set.
  Context context() {
    return Context.current().withValue(CURRENT, this);
  }

  /// Omits the token, which is a secret and must not be logged.
  @Override
  public String toString() {
    return token.isPresent()
        ? "ClientCredentials[token=<redacted>]"
        : "ClientCredentials[token=<none>]";
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
