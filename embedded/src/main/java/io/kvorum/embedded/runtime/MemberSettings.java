package io.kvorum.embedded.runtime;

import static java.util.Objects.requireNonNull;

import io.kvorum.replica.auth.PasswordHasher;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.Settings;
import java.net.URI;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The settings that both builders have, and the checks that they share. The builders validate all
/// settings themselves, because the server's messages refer to command-line flags.
final class MemberSettings {
  String name = "kvorum";
  Optional<URI> clientUrl = Optional.empty();
  Optional<String> rootPassword = Optional.empty();
  final Map<String, String> flags = new TreeMap<>();
  Consumer<Throwable> failureListener = cause -> {};

  void setName(String name) {
    checkName(name);
    this.name = name;
  }

  void setClientUrl(URI url) {
    checkUrl(url);
    clientUrl = Optional.of(url);
  }

  void setRootPassword(String password) {
    checkArgument(
        !password.isEmpty() && !PasswordHasher.isTooLong(password),
        "the root password must have from 1 to 72 bytes");
    rootPassword = Optional.of(password);
  }

  void setFlag(String name, String value) {
    String flag = flagName(name);
    KvorumServer.builder().features(MemberSpec.FEATURES).set(flag, value); // validates them
    flags.put(flag, value);
  }

  /// Returns the server's spelling of a flag's name, or `name` itself if there is no such flag.
  /// Configuration frameworks cannot preserve the dashes: from an environment variable, Spring Boot
  /// derives `quota.backend.bytes` or `quotabackendbytes`.
  private static String flagName(String name) {
    return Stream.concat(
            Settings.table().all().stream(),
            MemberSpec.FEATURES.stream().flatMap(feature -> feature.settings().stream()))
        .map(Setting::name)
        .filter(flag -> withoutSeparators(flag).equalsIgnoreCase(withoutSeparators(name)))
        .findFirst()
        .orElse(name);
  }

  private static String withoutSeparators(String name) {
    return name.replaceAll("[-._]", "");
  }

  void setFailureListener(Consumer<Throwable> listener) {
    failureListener = requireNonNull(listener);
  }

  /// Returns the client URL, which defaults to any free loopback port.
  URI clientUrl(String scheme) {
    return clientUrl.orElse(URI.create(scheme + "://127.0.0.1:0"));
  }

  static void checkName(String name) {
    checkArgument(!name.isBlank(), "the name must not be blank");
    checkArgument(
        name.equals(name.strip()) && !name.matches("(?s).*[,=].*"),
        "the name must not contain ',' or '=', or start or end with whitespace");
  }

  static void checkUrl(URI url) {
    checkArgument(
        ("http".equals(url.getScheme()) || "https".equals(url.getScheme()))
            && url.toString().equals(url.getScheme() + "://" + url.getHost() + ":" + url.getPort())
            && ListenUrl.isValid(url.toString()),
        "expected http://host:port or https://host:port, but got " + url);
  }

  static void checkScheme(URI url, String scheme) {
    checkState(
        url.getScheme().equals(scheme),
        url + (scheme.equals("https") ? " conflicts with tls(): use https" : " requires tls()"));
  }

  static void checkArgument(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  static void checkState(boolean condition, String message) {
    if (!condition) {
      throw new IllegalStateException(message);
    }
  }
}
