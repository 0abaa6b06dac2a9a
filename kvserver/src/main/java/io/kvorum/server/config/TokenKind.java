package io.kvorum.server.config;

import static io.kvorum.server.config.ConfigException.check;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;

/// The type of auth token issued to clients (`--auth-token`).
public sealed interface TokenKind {
  /// An opaque token known to all members. Each use refreshes its TTL.
  record Simple(Duration timeToLive) implements TokenKind {}

  /// A JSON Web Token. Without a private key, the member can verify tokens but not issue them.
  ///
  /// @param algorithm the signing algorithm, for example `RS256`
  record Jwt(
      String algorithm, Optional<Path> publicKey, Optional<Path> privateKey, Duration timeToLive)
      implements TokenKind {
    private static final Set<String> OPTIONS = Set.of("sign-method", "pub-key", "priv-key", "ttl");
    private static final String INVALID_OPTIONS = "auth: invalid auth options";
  }

  /// Parses the value of `--auth-token`.
  ///
  /// @param log receives warnings
  /// @throws ConfigException if the text is invalid
  static TokenKind parse(String text, Duration simpleTimeToLive, Logger log) {
    List<String> parts = List.of(text.split(",", -1));
    return switch (parts.getFirst()) {
      case "simple", "" -> new Simple(simpleTimeToLive);
      case "jwt" -> jwt(parts.subList(1, parts.size()), log);
      default -> throw new ConfigException(Jwt.INVALID_OPTIONS);
    };
  }

  private static TokenKind jwt(List<String> items, Logger log) {
    Map<String, String> options = new TreeMap<>();
    for (String item : items) {
      String[] option = item.split("=", -1);
      check(option.length == 2 && options.put(option[0], option[1]) == null, Jwt.INVALID_OPTIONS);
    }
    List<String> unknown =
        options.keySet().stream().filter(key -> !Jwt.OPTIONS.contains(key)).toList();
    if (!unknown.isEmpty()) {
      log.atWarn().addKeyValue("keys", String.join(",", unknown)).log("unknown JWT options");
    }
    String algorithm = options.getOrDefault("sign-method", "");
    check(
        algorithm.matches("(RS|PS|ES|HS)(256|384|512)|EdDSA"),
        "auth: invalid auth signature method");
    return new Jwt(
        algorithm,
        SettingValues.toPath("auth-token", options.getOrDefault("pub-key", "")),
        SettingValues.toPath("auth-token", options.getOrDefault("priv-key", "")),
        GoDuration.parse(options.getOrDefault("ttl", "5m"))
            .filter(Duration::isPositive)
            .orElseThrow(() -> new ConfigException(Jwt.INVALID_OPTIONS)));
  }
}
