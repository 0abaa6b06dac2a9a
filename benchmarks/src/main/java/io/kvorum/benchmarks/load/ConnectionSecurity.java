package io.kvorum.benchmarks.load;

import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.SslContext;
import java.util.Optional;

/// The TLS and auth settings of client connections.
///
/// @param sslContext the TLS context; empty for plaintext
/// @param token the auth token; empty if auth is disabled
public record ConnectionSecurity(Optional<SslContext> sslContext, Optional<String> token) {
  /// Plaintext and unauthenticated.
  public static final ConnectionSecurity PLAINTEXT =
      new ConnectionSecurity(Optional.empty(), Optional.empty());

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  public static ConnectionSecurity withTls(SslContext sslContext) {
    return new ConnectionSecurity(Optional.of(sslContext), Optional.empty());
  }

  public static ConnectionSecurity withToken(String token) {
    return new ConnectionSecurity(Optional.empty(), Optional.of(token));
  }

  void configure(NettyChannelBuilder builder) {
    sslContext.ifPresentOrElse(builder::sslContext, builder::usePlaintext);
    token.ifPresent(
        value -> {
          Metadata headers = new Metadata();
          headers.put(TOKEN, value);
          builder.intercept(MetadataUtils.newAttachHeadersInterceptor(headers));
        });
  }
}
