package io.kvorum.admin.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;

/// Rejects calls that lack a random token, because any local user can connect to a loopback port.
final class TokenInterceptor implements ServerInterceptor {
  private static final int TOKEN_BYTES = 16;
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  private static final Status INVALID_TOKEN =
      Status.UNAUTHENTICATED.withDescription("etcdserver: invalid auth token");

  private final String token;

  TokenInterceptor(SecureRandom random) {
    byte[] bytes = new byte[TOKEN_BYTES];
    random.nextBytes(bytes);
    this.token = HexFormat.of().formatHex(bytes);
  }

  String token() {
    return token;
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    String presented = headers.get(AUTHORIZATION);
    if (presented != null // the comparison takes constant time
        && MessageDigest.isEqual(token.getBytes(UTF_8), presented.getBytes(UTF_8))) {
      return next.startCall(call, headers);
    }
    call.close(INVALID_TOKEN, new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
