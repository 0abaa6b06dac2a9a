package io.kvorum.client.core.tls;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/// Secures a client's channels, with either its certificates or the application's `SSLContext`. The
/// certificates are loaded when the first channel needs them. Thread-safe.
public final class ClientTls {
  private final ReloadingTlsContext.Options options;
  private final KeyStores keyStores;
  private final Optional<SSLContext> customContext;
  private volatile @Nullable ReloadingTlsContext certificates;

  /// @throws IllegalArgumentException if `customContext` is combined with certificates
  public ClientTls(
      ReloadingTlsContext.Options options,
      KeyStores keyStores,
      Optional<SSLContext> customContext) {
    if (customContext.isPresent()
        && (!options.files().isEmpty() || options.insecureSkipVerify() || !keyStores.isEmpty())) {
      throw new IllegalArgumentException(
          "an SSLContext cannot be combined with trusted certificates or a client certificate");
    }
    this.options = options;
    this.keyStores = keyStores;
    this.customContext = customContext;
  }

  /// Whether anything is configured, in which case endpoints without a scheme also use TLS.
  public boolean isConfigured() {
    return options.isConfigured() || !keyStores.isEmpty() || customContext.isPresent();
  }

  /// Whether there are files for [#reload] to read.
  public boolean hasFiles() {
    return certificates != null && !options.files().isEmpty();
  }

  /// Loads the certificates now.
  ///
  /// @throws IllegalArgumentException if they are invalid
  public void validate() {
    var unused = context();
  }

  private SslContext context() {
    return customContext.map(ClientTls::adapt).orElseGet(() -> load().context());
  }

  public void secure(NettyChannelBuilder channel) {
    channel.sslContext(context());
    options.serverName().ifPresent(channel::overrideAuthority);
  }

  public void secure(HttpsURLConnection connection) {
    connection.setSSLSocketFactory(((JdkSslContext) context()).context().getSocketFactory());
    if (options.insecureSkipVerify()) {
      connection.setHostnameVerifier((host, session) -> true);
    }
  }

  /// See [ReloadingTlsContext#reload].
  public void reload() {
    load().reload();
  }

  private synchronized ReloadingTlsContext load() {
    ReloadingTlsContext loaded = certificates;
    if (loaded == null) {
      loaded = new ReloadingTlsContext(options, keyStores);
      certificates = loaded;
    }
    return loaded;
  }

  /// Keeps the context's protocols and cipher suites, and negotiates HTTP/2. gRPC turns on the
  /// JDK's hostname verification.
  private static SslContext adapt(SSLContext context) {
    SSLParameters defaults;
    try {
      defaults = context.getDefaultSSLParameters();
    } catch (IllegalStateException | UnsupportedOperationException e) {
      throw new IllegalArgumentException("the SSLContext has not been initialized", e);
    }
    return new JdkSslContext(
        context,
        /* isClient= */ true,
        List.of(defaults.getCipherSuites()),
        IdentityCipherSuiteFilter.INSTANCE,
        new ApplicationProtocolConfig(
            Protocol.ALPN,
            SelectorFailureBehavior.NO_ADVERTISE,
            SelectedListenerFailureBehavior.ACCEPT,
            ApplicationProtocolNames.HTTP_2),
        ClientAuth.NONE,
        defaults.getProtocols(),
        /* startTls= */ false);
  }
}
