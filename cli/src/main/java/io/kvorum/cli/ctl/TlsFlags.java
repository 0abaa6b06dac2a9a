package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.golang.Utf8;
import io.kvorum.client.Client;
import io.kvorum.client.Endpoint;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The flags that say how connections to a cluster are encrypted: `--cacert`, `--cert` and so on.
/// The other cluster of `make-mirror` and `mirror` has flags of its own, which begin with `--dest-`
/// or `--from-`.
///
/// @param serverName the name for which servers must have a certificate, instead of their host
/// @param isWanted whether connections to endpoints without a scheme are encrypted
record TlsFlags(
    Optional<Path> authorities,
    Optional<Path> certificate,
    Optional<Path> key,
    Optional<String> serverName,
    boolean trustsAnyServer,
    boolean isWanted) {

  /// The flags for the cluster that `--endpoints` or `--discovery-srv` names.
  static TlsFlags of(Given flags) {
    String domain = flags.isOn("insecure-discovery") ? "" : flags.text("discovery-srv");
    return of(
        flags,
        "",
        domain.isEmpty() ? Optional.empty() : Optional.of(domain),
        flags.isOn("insecure-skip-tls-verify"));
  }

  /// The flags for another cluster.
  ///
  /// @param prefix the beginning of their names
  static TlsFlags ofOther(Given flags, String prefix) {
    return of(flags, prefix, Optional.empty(), false);
  }

  /// The flags that a command has for another cluster: these, and those of [Credentials].
  static List<Flag> flagsOfOther(String prefix, String cluster) {
    return List.of(
        new Flag(
            prefix + "insecure-transport",
            (char) 0,
            Flag.Kind.SWITCH,
            "true",
            "like --insecure-transport, for " + cluster),
        Flag.text(prefix + "cacert", "", "like --cacert, for " + cluster),
        Flag.text(prefix + "cert", "", "like --cert, for " + cluster),
        Flag.text(prefix + "key", "", "like --key, for " + cluster),
        Flag.text(prefix + "user", "", "like --user, for " + cluster),
        Flag.text(prefix + "password", "", "like --password, for " + cluster));
  }

  private static TlsFlags of(
      Given flags, String prefix, Optional<String> serverName, boolean trustsAnyServer) {
    for (String name : List.of("cert", "key", "cacert")) {
      if (flags.has(prefix + name) && flags.text(prefix + name).isEmpty()) {
        throw Failure.badArguments("empty string is passed to --" + prefix + name + " option");
      }
    }
    if (flags.text(prefix + "cert").isEmpty() != flags.text(prefix + "key").isEmpty()) {
      throw Failure.badArguments(
          "KeyFile and CertFile must both be present[key: %s, cert: %s]"
              .formatted(flags.text(prefix + "key"), flags.text(prefix + "cert")));
    }
    Optional<Path> certificate = file(flags, prefix + "cert");
    Optional<Path> key = file(flags, prefix + "key");
    Optional<Path> authorities = file(flags, prefix + "cacert");
    return new TlsFlags(
        authorities,
        certificate,
        key,
        serverName,
        trustsAnyServer,
        !flags.isOn(prefix + "insecure-transport")
            || trustsAnyServer
            || Stream.of(authorities, certificate, serverName).anyMatch(Optional::isPresent));
  }

  private static Optional<Path> file(Given flags, String name) {
    String text = flags.text(name);
    if (text.isEmpty()) {
      return Optional.empty();
    }
    try {
      Path file = Path.of(Utf8.decode(text));
      if (Files.exists(file)) {
        return Optional.of(file);
      }
    } catch (InvalidPathException e) {
      // The locale has no such character, so this program cannot open the file either.
    }
    throw Failure.badArguments("open " + text + ": no such file or directory");
  }

  /// Makes an endpoint use TLS if the flags ask for it and its scheme allows it.
  String url(String endpoint) {
    return isWanted ? Endpoint.preferringTls(endpoint) : endpoint;
  }

  /// The settings of a client with these flags.
  Client.Builder client(List<String> endpoints) {
    Client.Builder client =
        Client.builder(endpoints.stream().map(this::url).toArray(String[]::new));
    authorities.ifPresent(client::trustedAuthorities);
    if (certificate.isPresent() && key.isPresent()) {
      client.certificate(certificate.get(), key.get());
    }
    serverName.ifPresent(client::serverName);
    if (trustsAnyServer) {
      client.trustAnyServer();
    }
    return client;
  }
}
