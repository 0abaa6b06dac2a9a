package io.kvorum.server.transport.tls;

import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.lang.ref.Reference;
import java.security.GeneralSecurityException;

/// TLS for a single HTTP request to a peer, such as those of a member that is starting.
///
/// It tries BoringSSL first. In a new process, the JDK's engine runs in the interpreter, and its
/// first handshakes would take a large part of the start. Not thread-safe.
public final class PeerRequestTls {
  private final TlsConfig config;
  private SslProvider engine = TlsCredentials.preferredEngine();

  public PeerRequestTls(TlsConfig config) {
    this.config = config;
  }

  /// Returns the first pipeline handler. The peer must present a certificate for `host`.
  public SslHandler newHandler(Channel channel, String host) throws IOException {
    Tls.generateCertificate(config);
    TlsCredentials credentials;
    try {
      credentials = TlsCredentials.outboundOnly(config, engine);
    } catch (GeneralSecurityException e) {
      throw new IOException("failed to load the certificates for peer connections", e);
    }
    try {
      return credentials.clientContext().newHandler(channel.alloc(), host, 0);
    } finally {
      Reference.reachabilityFence(credentials); // until the handler has retained the native context
    }
  }

  /// Switches to the JDK's engine after a failure, and returns whether the request should be
  /// repeated. That is true at most once. Any failure counts, because a peer can reject a key with
  /// many different alerts, or with none. It may then also switch its own engine.
  public boolean fallBack() {
    boolean hasFallback = engine != SslProvider.JDK;
    engine = SslProvider.JDK;
    return hasFallback;
  }
}
