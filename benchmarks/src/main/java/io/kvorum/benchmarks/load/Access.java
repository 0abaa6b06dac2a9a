package io.kvorum.benchmarks.load;

import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.SslContext;
import java.util.Optional;

/// The TLS and auth settings of client connections.
///
/// @param encryption the TLS context; empty for plaintext
/// @param token the auth token; empty if auth is disabled
public record Access(Optional<SslContext> encryption, Optional<String> token) {
  /// Plaintext and unauthenticated.
  public static final Access PLAIN = new Access(Optional.empty(), Optional.empty());

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  public static Access encrypted(SslContext encryption) {
    return new Access(Optional.of(encryption), Optional.empty());
  }

  public static Access ofUser(String token) {
    return new Access(Optional.empty(), Optional.of(token));
  }

  void prepare(NettyChannelBuilder connection) {
    encryption.ifPresentOrElse(connection::sslContext, connection::usePlaintext);
    token.ifPresent(
        text -> {
          Metadata headers = new Metadata();
          headers.put(TOKEN, text);
          connection.intercept(MetadataUtils.newAttachHeadersInterceptor(headers));
        });
  }
}
