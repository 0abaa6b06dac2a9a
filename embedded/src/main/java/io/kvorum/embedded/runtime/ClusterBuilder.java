package io.kvorum.embedded.runtime;

import static java.util.Objects.requireNonNull;

import io.kvorum.embedded.Kvorum;
import io.kvorum.replica.auth.PasswordHasher;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.KvorumServer;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The runtime's entry point. It validates all settings itself, because the server's messages refer
/// to command-line flags.
public final class ClusterBuilder implements Kvorum.Builder {
  private static final int MAX_MEMBERS = 7;

  // The settings and their defaults. ClusterLauncher reads them.
  int size = 1;
  String name = "kvorum";
  Optional<Path> dataDirectory = Optional.empty();
  Optional<URI> clientUrl = Optional.empty();
  Optional<URI> peerUrl = Optional.empty();
  Map<String, URI> initialMembers = Map.of();
  List<URI> joinEndpoints = List.of();
  boolean generatesCertificate;
  Map<String, String> mutualTls = Map.of();
  final Map<String, String> serverSettings = new TreeMap<>();
  Optional<String> rootPassword = Optional.empty();
  Duration historyRetention = Duration.ZERO;
  Consumer<Throwable> failureListener = cause -> {};

  /// Called reflectively, across the class loader boundary.
  public ClusterBuilder() {}

  @Override
  public Kvorum.Builder members(int count) {
    checkArgument(
        count >= 1 && count <= MAX_MEMBERS,
        "a cluster must have from 1 to " + MAX_MEMBERS + " members, not " + count);
    size = count;
    return this;
  }

  @Override
  public Kvorum.Builder tls() {
    generatesCertificate = true;
    return this;
  }

  @Override
  public Kvorum.Builder tls(Path certificate, Path privateKey, Path trustedCas) {
    mutualTls =
        Map.of(
            "cert-file",
            certificate.toString(),
            "key-file",
            privateKey.toString(),
            "trusted-ca-file",
            trustedCas.toString());
    return this;
  }

  @Override
  public Kvorum.Builder rootPassword(String password) {
    checkArgument(
        !password.isEmpty() && !PasswordHasher.isTooLong(password),
        "the root password must have from 1 to 72 bytes");
    rootPassword = Optional.of(password);
    return this;
  }

  @Override
  public Kvorum.Builder dataDirectory(Path directory) {
    dataDirectory = Optional.of(directory);
    return this;
  }

  @Override
  public Kvorum.Builder name(String name) {
    checkName(name);
    this.name = name;
    return this;
  }

  private static void checkName(String name) {
    checkArgument(!name.isBlank(), "the name must not be blank");
    checkArgument(
        name.equals(name.strip()) && !name.matches("(?s).*[,=].*"),
        "the name must not contain ',' or '=', or start or end with whitespace");
  }

  @Override
  public Kvorum.Builder clientUrl(URI url) {
    checkUrl(url);
    clientUrl = Optional.of(url);
    return this;
  }

  @Override
  public Kvorum.Builder peerUrl(URI url) {
    checkUrl(url);
    peerUrl = Optional.of(url);
    return this;
  }

  @Override
  public Kvorum.Builder initialMembers(Map<String, URI> peerUrls) {
    checkArgument(!peerUrls.isEmpty(), "initialMembers() requires at least one member");
    peerUrls.forEach(
        (member, url) -> {
          checkName(member);
          checkUrl(url);
          checkArgument(url.getPort() != 0, "an initial member needs a fixed port: " + url);
        });
    initialMembers = new TreeMap<>(peerUrls);
    return this;
  }

  @Override
  public Kvorum.Builder join(URI... endpoints) {
    checkArgument(endpoints.length > 0, "join() requires at least one endpoint");
    Stream.of(endpoints).forEach(ClusterBuilder::checkUrl);
    joinEndpoints = List.of(endpoints);
    return this;
  }

  @Override
  public Kvorum.Builder historyRetention(Duration retention) {
    checkArgument(retention.isPositive(), "the history retention must be positive: " + retention);
    historyRetention = retention;
    return this;
  }

  @Override
  public Kvorum.Builder set(String name, String value) {
    KvorumServer.builder().set(name, value); // validates them
    serverSettings.put(name, value);
    return this;
  }

  @Override
  public Kvorum.Builder onFailure(Consumer<Throwable> listener) {
    failureListener = requireNonNull(listener);
    return this;
  }

  @Override
  public Kvorum start() {
    checkConflicts();
    return new ClusterLauncher(this).launch();
  }

  /// Returns the scheme of the URLs that the members listen on.
  String scheme() {
    return generatesCertificate || !mutualTls.isEmpty() ? "https" : "http";
  }

  private void checkConflicts() {
    if (dataDirectory.isPresent()) {
      checkState(size == 1, "members() conflicts with dataDirectory(): use initialMembers()");
      checkState(
          !generatesCertificate,
          "tls() conflicts with dataDirectory(): use tls(certificate, privateKey, trustedCas)");
      checkFormation();
    } else {
      checkState(initialMembers.isEmpty(), "initialMembers() requires dataDirectory()");
      checkState(joinEndpoints.isEmpty(), "join() requires dataDirectory()");
      checkState(peerUrl.isEmpty(), "peerUrl() requires dataDirectory()");
      checkState(
          mutualTls.isEmpty(), "tls(certificate, privateKey, trustedCas) requires dataDirectory()");
      checkState(size == 1 || clientUrl.isEmpty(), "clientUrl() requires a single member");
    }
    clientUrl.ifPresent(this::checkScheme);
    peerUrl.ifPresent(this::checkScheme);
    checkState(
        clientUrl.filter(url -> url.getPort() != 0).isEmpty() || !clientUrl.equals(peerUrl),
        "clientUrl() and peerUrl() must differ");
  }

  /// A member that can have peers must know them, or it would form a second cluster after losing
  /// its data.
  private void checkFormation() {
    if (initialMembers.isEmpty()) {
      checkState(
          peerUrl.filter(url -> url.getPort() != 0).isEmpty()
              || !joinEndpoints.isEmpty()
              || Stream.of("join", "initial-cluster", "discovery-srv", "discovery-endpoints")
                  .anyMatch(serverSettings::containsKey),
          "peerUrl() requires initialMembers() or join()");
      return;
    }
    checkState(joinEndpoints.isEmpty(), "initialMembers() conflicts with join()");
    checkState(initialMembers.containsKey(name), "initialMembers() must include " + name);
    checkState(
        peerUrl.stream().allMatch(url -> url.equals(initialMembers.get(name))),
        "peerUrl() conflicts with initialMembers()");
    initialMembers.values().forEach(this::checkScheme);
  }

  private void checkScheme(URI url) {
    checkState(
        url.getScheme().equals(scheme()),
        url + (scheme().equals("https") ? " conflicts with tls(): use https" : " requires tls()"));
  }

  private static void checkUrl(URI url) {
    checkArgument(
        ("http".equals(url.getScheme()) || "https".equals(url.getScheme()))
            && url.toString().equals(url.getScheme() + "://" + url.getHost() + ":" + url.getPort())
            && ListenUrl.isValid(url.toString()),
        "expected http://host:port or https://host:port, but got " + url);
  }

  private static void checkArgument(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  private static void checkState(boolean condition, String message) {
    if (!condition) {
      throw new IllegalStateException(message);
    }
  }
}
