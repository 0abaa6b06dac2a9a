package io.kvorum.server;

import static io.kvorum.server.ConfigException.check;
import static io.kvorum.server.ConfigException.checkPositive;

import io.kvorum.client.core.Endpoint;
import io.kvorum.server.config.MemberConfig.Discovery.ClientConfig;
import io.kvorum.server.config.MemberConfig.Discovery.UserCredentials;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Client settings that a new member uses to connect to the cluster it
/// [joins][KvorumServerBuilder#join] or to a [discovery
/// service][KvorumServerBuilder#discoveryService].
///
/// Instances are immutable: each `with` method returns a copy.
public final class ConnectionOptions {
  private final List<String> endpoints;
  private Optional<Duration> requestTimeout = Optional.empty();
  private Optional<Path> trustedCa = Optional.empty();
  private Optional<TlsConfig.KeyPair> certificate = Optional.empty();
  private Optional<UserCredentials> user = Optional.empty();
  private boolean insecureSkipVerify;

  private ConnectionOptions(List<String> endpoints) {
    this.endpoints = List.copyOf(endpoints);
  }

  /// Connects to the given client endpoints, each a URL or `host:port`.
  public static ConnectionOptions to(String... endpoints) {
    return new ConnectionOptions(List.of(endpoints));
  }

  /// Authenticates with a username and password instead of a token.
  public ConnectionOptions withUser(String name, String password) {
    return with(copy -> copy.user = Optional.of(new UserCredentials.WithPassword(name, password)));
  }

  /// Authenticates with an existing token, such as a JWT, instead of a password.
  public ConnectionOptions withToken(String token) {
    return with(copy -> copy.user = Optional.of(new UserCredentials.WithToken(token)));
  }

  /// Trusts only the CAs in the given PEM file.
  public ConnectionOptions withTrustedCa(Path file) {
    return with(copy -> copy.trustedCa = Optional.of(file));
  }

  /// Presents the given client certificate. Both files are in PEM format.
  public ConnectionOptions withCertificate(Path certificate, Path key) {
    return with(copy -> copy.certificate = Optional.of(new TlsConfig.KeyPair(certificate, key)));
  }

  /// Sets whether any server certificate is accepted. Use it only in tests. Default: `false`.
  public ConnectionOptions withInsecureSkipVerify(boolean skip) {
    return with(copy -> copy.insecureSkipVerify = skip);
  }

  /// Sets the per-request timeout. Default: 10 seconds when joining, and 5 seconds for a discovery
  /// service.
  ///
  /// @throws ConfigException if it is not positive
  public ConnectionOptions withRequestTimeout(Duration timeout) {
    checkPositive("discovery-request-timeout", timeout);
    return with(copy -> copy.requestTimeout = Optional.of(timeout));
  }

  private ConnectionOptions with(Consumer<ConnectionOptions> change) {
    ConnectionOptions copy = new ConnectionOptions(endpoints);
    copy.requestTimeout = requestTimeout;
    copy.trustedCa = trustedCa;
    copy.certificate = certificate;
    copy.user = user;
    copy.insecureSkipVerify = insecureSkipVerify;
    change.accept(copy);
    return copy;
  }

  void checkEndpoints(String flag) {
    check(!endpoints.isEmpty(), "--%s must not be empty", flag);
    for (String endpoint : endpoints) {
      check(Endpoint.isValid(endpoint), "--%s: expected host:port, got %s", flag, endpoint);
    }
  }

  ClientConfig resolveForDiscovery() {
    Duration timeout = requestTimeout.orElse(Duration.ofSeconds(5));
    return new ClientConfig(endpoints, timeout, trustedCa, certificate, insecureSkipVerify, user);
  }

  /// Falls back to the member's client TLS settings. The default timeout exceeds the 7 seconds that
  /// a member needs to report a failed membership change.
  ClientConfig resolveForJoin(TlsConfig clientTls) {
    // A self-signed certificate does not exist yet, and the cluster could not verify it anyway.
    boolean isSelfSigned = clientTls.selfSigned().isPresent();
    return new ClientConfig(
        endpoints,
        requestTimeout.orElse(Duration.ofSeconds(10)),
        trustedCa.or(clientTls.trust()::caFile),
        isSelfSigned ? certificate : certificate.or(clientTls::clientCertificate),
        isSelfSigned || insecureSkipVerify,
        user);
  }
}
