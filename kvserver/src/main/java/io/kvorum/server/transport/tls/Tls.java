package io.kvorum.server.transport.tls;

import com.google.protobuf.ByteString;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.Threads;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.tls.PolicyTrustManager.TlsRole;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// TLS for either the client or the peer endpoint (decision 14).
///
/// Polls the certificate files every second. After a reload, new connections use the new files, and
/// open connections whose certificates are no longer trusted are closed. If the new files are
/// invalid, the previous ones remain in use. Thread-safe.
public final class Tls implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Tls.class);

  /// The client port has no such timeout, because it closes any connection that sends no request.
  private static final Duration PEER_HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

  private static final long RELOAD_INTERVAL_MILLIS = 1_000;

  /// The names in the remote certificate, extracted by the handshake thread.
  private static final AttributeKey<CertificateNames> NAMES = AttributeKey.valueOf("names");

  private final EndpointType endpointType;
  private final TlsConfig config;

  private final ScheduledExecutorService reloadExecutor;
  private final Map<Channel, RemoteIdentity> remoteIdentities = new ConcurrentHashMap<>();
  private final AtomicLong rejectedConnections = new AtomicLong();
  private final EngineFallback fallback = new EngineFallback();
  private volatile TlsCredentials tlsCredentials;
  private volatile boolean hasInvalidFiles;

  // Confined to the `certificates` thread.
  private Map<Path, ByteString> lastReadFiles = Map.of();
  private Optional<String> lastFailure = Optional.empty();

  /// The endpoint being secured.
  public enum EndpointType {
    CLIENT,
    PEER;

    /// Returns the ALPN protocols offered on this endpoint. Peer-to-peer connections do not
    /// negotiate one.
    List<String> protocols() {
      return switch (this) {
        case CLIENT -> List.of(ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1);
        case PEER -> List.of(ApplicationProtocolNames.HTTP_1_1);
      };
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// Which protocol ALPN selects for a client that offers several.
  public enum Preference {
    DEFAULT,
    HTTP_1
  }

  /// The certificate chain presented by the remote end of an open connection.
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record RemoteIdentity(X509Certificate[] chain, TlsRole tlsRole) {}

  private Tls(EndpointType endpointType, TlsConfig config) throws IOException {
    this.endpointType = endpointType;
    this.config = config;

    this.tlsCredentials = loadCredentials(endpointType, config);
    this.reloadExecutor =
        Executors.newSingleThreadScheduledExecutor(Threads.factory("certificates"));
    var unused =
        reloadExecutor.scheduleWithFixedDelay(
            this::reload, RELOAD_INTERVAL_MILLIS, RELOAD_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  /// Loads the certificates, generating them first if auto-TLS is enabled.
  ///
  /// @throws IOException if the certificates are invalid; the message names the file
  public static Tls start(EndpointType endpointType, TlsConfig config) throws IOException {
    return new Tls(endpointType, config);
  }

  /// Generates the certificate for `--auto-tls` or `--peer-auto-tls`, unless it already exists. Not
  /// thread-safe: call it before `config` is shared between threads.
  public static void generateCertificate(TlsConfig config) throws IOException {
    if (config.selfSigned().isPresent()) {
      SelfSignedCertificate.generateIfMissing(
          config.serverCertificate().orElseThrow(), config.selfSigned().get());
    }
  }

  private static TlsCredentials loadCredentials(EndpointType endpointType, TlsConfig config)
      throws IOException {
    generateCertificate(config);
    try {
      return TlsCredentials.of(TlsCredentials.read(config), config, endpointType.protocols());
    } catch (GeneralSecurityException e) {
      throw new IOException(
          "failed to load the certificates for " + endpointType + " connections", e);
    }
  }

  /// Returns the first pipeline handler for an inbound connection.
  ///
  /// @param handshakeExecutor runs handshake cryptography, which can take milliseconds
  public ChannelHandler newServerHandler(Executor handshakeExecutor, Preference preference) {
    return new RequireTlsHandler(
        this, channel -> newServerSslHandler(channel, handshakeExecutor, preference));
  }

  /// Returns the first pipeline handler for an outbound connection. The server's certificate must
  /// be valid for `host`.
  ChannelHandler newClientHandler(
      Channel channel, String host, int port, Executor handshakeExecutor) {
    TlsCredentials credentials = tlsCredentials;
    return monitorHandshake(
        credentials,
        selectEngine(host, credentials)
            .clientContext()
            .newHandler(channel.alloc(), host, port, handshakeExecutor),
        channel,
        host,
        TlsRole.SERVER);
  }

  /// Returns the `SslHandler` for an inbound connection.
  private SslHandler newServerSslHandler(
      Channel channel, Executor handshakeExecutor, Preference preference) {
    TlsCredentials credentials = tlsCredentials;
    String host =
        channel.remoteAddress() instanceof InetSocketAddress remote ? remote.getHostString() : "";
    TlsCredentials engine = selectEngine(host, credentials);
    return monitorHandshake(
        credentials,
        (preference == Preference.HTTP_1 ? engine.preferringHttp1() : engine)
            .serverContext()
            .newHandler(channel.alloc(), handshakeExecutor),
        channel,
        host,
        TlsRole.CLIENT);
  }

  private TlsCredentials selectEngine(String host, TlsCredentials credentials) {
    return fallback.shouldUseJdk(host, System.nanoTime())
        ? credentials.withJdkEngine()
        : credentials;
  }

  private SslHandler monitorHandshake(
      TlsCredentials credentials,
      SslHandler handler,
      Channel channel,
      String host,
      TlsRole tlsRole) {
    handler.setHandshakeTimeoutMillis(
        endpointType == EndpointType.PEER ? PEER_HANDSHAKE_TIMEOUT.toMillis() : 0);
    handler
        .handshakeFuture()
        .addListener(handshake -> {
          if (handshake.isSuccess()) {
            X509Certificate[] chain = getPeerChain(handler);
            if (!(handler.engine() instanceof ReferenceCountedOpenSslEngine)) {
              fallback.onSuccess(host, chain);
            }
            trackConnection(channel, new RemoteIdentity(chain, tlsRole), credentials);
            return;
          }
          fallback.onFailure(host, handshake.cause(), System.nanoTime());
          if (tlsRole == TlsRole.CLIENT) {
            recordRejection(channel, describeFailure(handshake.cause()));
          } else if (channel.isRegistered()) { // otherwise it never connected
            // Downstream handlers report the error, and must see it before the channel closes.
            channel
                .pipeline()
                .fireExceptionCaught(new IOException(describeFailure(handshake.cause())));
          }
        });
    return handler;
  }

  /// Returns the cause of a failed handshake, for the log.
  public static String describeFailure(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateException) {
        return String.valueOf(cause.getMessage()); // thrown by our trust manager
      }
      if (cause instanceof ClosedChannelException) {
        return "the connection was closed during the TLS handshake";
      }
    }
    return failure instanceof NotSslRecordException
        ? "the remote endpoint is not using TLS"
        : ErrorMessages.of(failure);
  }

  private void trackConnection(
      Channel channel, RemoteIdentity remoteIdentity, TlsCredentials credentials) {
    if (remoteIdentity.chain().length > 0) {
      channel.attr(NAMES).set(credentials.trustManager().getNames(remoteIdentity.chain()));
      remoteIdentities.put(channel, remoteIdentity);
      channel.closeFuture().addListener(future -> remoteIdentities.remove(channel));
      if (tlsCredentials != credentials) { // a concurrent reload may have missed this connection
        closeIfUntrusted(channel, remoteIdentity);
      }
    }
  }

  private static X509Certificate[] getPeerChain(SslHandler handler) {
    try {
      Certificate[] chain = handler.engine().getSession().getPeerCertificates();
      return Arrays.copyOf(chain, chain.length, X509Certificate[].class);
    } catch (SSLPeerUnverifiedException e) {
      return new X509Certificate[0];
    }
  }

  /// Returns the remote end's certificate, or empty if it presented none or the connection is
  /// plaintext.
  public static Optional<X509Certificate> remoteCertificate(Channel channel) {
    SslHandler handler = channel.pipeline().get(SslHandler.class);
    return handler == null ? Optional.empty() : Arrays.stream(getPeerChain(handler)).findFirst();
  }

  /// Returns the common name of the client certificate, which can be an empty string. Returns empty
  /// if the client presented none, or if this member cannot verify certificates because it uses
  /// `--auto-tls`.
  public Optional<String> clientCommonName(Channel channel) {
    return config.selfSigned().isPresent()
        ? Optional.empty()
        : Optional.ofNullable(channel.attr(NAMES).get())
            .map(names -> names.commonName().orElse(""));
  }

  /// Counts and logs a connection that was rejected because of a handshake or certificate error.
  ///
  /// @param reason the error to log
  public void recordRejection(Channel channel, String reason) {
    rejectedConnections.incrementAndGet();
    log.atWarn()
        .addKeyValue("remote-addr", channel.remoteAddress())
        .addKeyValue("error", reason)
        .log(
            switch (endpointType) {
              case CLIENT -> "rejected connection on client endpoint";
              case PEER -> "rejected connection on peer endpoint";
            });
  }

  /// Reloads the files. Runs on the `certificates` thread.
  private void reload() {
    try {
      Map<Path, ByteString> files = TlsCredentials.read(config);
      boolean isStable = files.equals(lastReadFiles); // replacing several files is not atomic
      lastReadFiles = files;
      if (isStable && !tlsCredentials.hasContents(files)) {
        tlsCredentials = TlsCredentials.of(files, config, endpointType.protocols());
        log.atInfo()
            .addKeyValue("endpoint", endpointType)
            .addKeyValue("expiry", tlsCredentials.expiry().map(Instant::toString).orElse("none"))
            .log("reloaded certificates");
        remoteIdentities.forEach(this::closeIfUntrusted);
      }
      if (isStable) {
        hasInvalidFiles = false;
      }
      lastFailure = Optional.empty();
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      onReloadFailure(ErrorMessages.of(e));
    }
  }

  private void onReloadFailure(String reason) {
    hasInvalidFiles = true;
    if (!lastFailure.equals(Optional.of(reason))) {
      lastFailure = Optional.of(reason);
      log.atError()
          .addKeyValue("endpoint", endpointType)
          .addKeyValue("error", reason)
          .log("failed to reload certificates; keeping the previous ones");
    }
  }

  /// Closes the connection below the HTTP/2 handler, which would wait for open streams to finish.
  private void closeIfUntrusted(Channel channel, RemoteIdentity remoteIdentity) {
    ChannelHandlerContext sslContext = channel.pipeline().context(SslHandler.class);
    if (sslContext != null
        && !tlsCredentials
            .trustManager()
            .isStillTrusted(remoteIdentity.chain(), remoteIdentity.tlsRole())) {
      recordRejection(channel, "the certificate has been revoked or is no longer trusted");
      var unused = sslContext.close();
    }
  }

  public EndpointType endpointType() {
    return endpointType;
  }

  /// Returns the earliest expiry among this member's certificates, or empty if it has none.
  public Optional<Instant> expiry() {
    return tlsCredentials.expiry();
  }

  /// Returns the days until the earliest expiry among this member's certificates, or infinity if it
  /// has none.
  public double daysUntilExpiry() {
    return expiry()
        .map(expiry -> Duration.between(Instant.now(), expiry).toSeconds() / 86_400.0)
        .orElse(Double.POSITIVE_INFINITY);
  }

  /// Returns whether the current files are invalid, so that the previous certificates remain in
  /// use.
  public boolean hasInvalidFiles() {
    return hasInvalidFiles;
  }

  /// Returns the number of connections rejected because of a handshake or certificate error.
  public long rejectedConnections() {
    return rejectedConnections.get();
  }

  /// Stops reloading certificates. Open connections remain usable.
  @Override
  public void close() {
    reloadExecutor.shutdownNow();
  }
}
