package io.kvorum.server.config;

import static org.slf4j.helpers.NOPLogger.NOP_LOGGER;

import io.kvorum.replica.membership.ListenUrl;
import java.time.Duration;
import java.util.List;

/// What members publish about the settings whose effect they [compare][Comparison], where that is
/// not simply the value. The values are valid, and their warnings have been logged.
final class SettingDescriptions {
  private SettingDescriptions() {}

  static String ofCompaction(String mode, String retention) {
    return switch (AutoCompaction.parse(mode, retention, NOP_LOGGER)) {
      case AutoCompaction.Off() -> "";
      case AutoCompaction.Periodic(var period) -> GoDuration.format(period);
      case AutoCompaction.Revisions(var revisions) -> revisions + " revisions";
    };
  }

  /// Leaves out the paths of the keys, and any unknown options.
  static String ofTokens(String authToken) {
    return switch (TokenKind.parse(authToken, Duration.ZERO, NOP_LOGGER)) {
      case TokenKind.Simple simple -> "simple";
      case TokenKind.Jwt jwt ->
          "jwt,sign-method=%s,ttl=%s"
              .formatted(jwt.algorithm(), GoDuration.format(jwt.timeToLive()));
    };
  }

  /// An `http` URL ignores the TLS settings, so it exposes what they protect on other members.
  static String ofListeners(List<ListenUrl> urls, boolean hasTls) {
    boolean isExposed = urls.stream().anyMatch(url -> !url.scheme().usesTls() && !url.isLocal());
    return hasTls && isExposed ? "plaintext" : "";
  }

  /// Leaves out the names, which are usually the member's own.
  static String ofAllowedHosts(List<String> hosts) {
    if (hosts.isEmpty()) {
      return "";
    }
    return hosts.contains("*") ? "*" : "set";
  }
}
