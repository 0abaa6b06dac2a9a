package io.kvorum.cli.config;

import io.kvorum.server.ConfigException;
import io.kvorum.server.JwtOptions;
import io.kvorum.server.KvorumServerBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Translates `--auth-token`, `--auth-token-ttl`, and `--bcrypt-cost`.
final class AuthConfigParser {
  private static final Set<String> JWT_OPTIONS =
      Set.of("sign-method", "pub-key", "priv-key", "ttl");

  private AuthConfigParser() {}

  static void apply(FlagValues flagValues, KvorumServerBuilder builder, List<Notice> notices)
      throws InvalidFlagException {
    String[] parts = flagValues.getString("auth-token").split(",", -1);
    switch (parts[0]) {
      case "simple", "" -> {
        int ttlSeconds = flagValues.getInt("auth-token-ttl");
        if (ttlSeconds > 0) {
          builder.simpleTokens(Duration.ofSeconds(ttlSeconds));
        }
      }
      case "jwt" -> builder.jwtTokens(parseJwtOptions(parseOptions(parts, notices)));
      default -> throw invalidOptions();
    }
    try {
      builder.bcryptCost(flagValues.getInt("bcrypt-cost"));
    } catch (ConfigException e) {
      notices.add(
          Notice.warn(
              "use default bcrypt cost instead of the invalid given cost",
              Notice.field("given-cost", Long.toString(flagValues.getLong("bcrypt-cost"))),
              Notice.field("default-cost", flagValues.getDefault("bcrypt-cost"))));
    }
  }

  private static Map<String, String> parseOptions(String[] parts, List<Notice> notices)
      throws InvalidFlagException {
    Map<String, String> options = new TreeMap<>();
    for (int i = 1; i < parts.length; i++) {
      String[] option = parts[i].split("=", -1);
      if (option.length != 2 || options.put(option[0], option[1]) != null) {
        throw invalidOptions();
      }
    }
    Set<String> unknownKeys = new TreeSet<>(options.keySet());
    unknownKeys.removeAll(JWT_OPTIONS);
    if (!unknownKeys.isEmpty()) {
      notices.add(
          Notice.warn("unknown JWT options", Notice.field("keys", String.join(",", unknownKeys))));
    }
    return options;
  }

  private static JwtOptions parseJwtOptions(Map<String, String> options)
      throws InvalidFlagException {
    JwtOptions jwt = JwtOptions.of(options.getOrDefault("sign-method", ""));
    String ttl = options.get("ttl");
    if (ttl != null) {
      jwt = jwt.withTtl(GoDuration.parse(ttl).orElseThrow(AuthConfigParser::invalidOptions));
    }
    String publicKey = options.getOrDefault("pub-key", "");
    if (!publicKey.isEmpty()) {
      jwt = jwt.withPublicKey(FlagValues.toPath("auth-token", publicKey));
    }
    String privateKey = options.getOrDefault("priv-key", "");
    return privateKey.isEmpty()
        ? jwt
        : jwt.withPrivateKey(FlagValues.toPath("auth-token", privateKey));
  }

  private static InvalidFlagException invalidOptions() {
    return InvalidFlagException.invalid("auth: invalid auth options");
  }
}
