package io.kvorum.server.http.gateway;

import io.grpc.Metadata;
import io.grpc.StatusException;
import io.kvorum.server.transport.net.RequestHead;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The gRPC metadata and timeout extracted from HTTP request headers (spec/api.md §6).
/// `Authorization` and `Grpc-Metadata-*` headers become metadata. Browsers cannot set headers on a
/// WebSocket, so the token is also accepted in the subprotocol: `Bearer, <token>`.
///
/// @param timeout the client's timeout
record CallHeaders(Metadata metadata, Optional<Duration> timeout) {
  static final String SUBPROTOCOL = "Bearer";

  private static final String AUTHORIZATION = "authorization";
  private static final String PREFIX = "grpc-metadata-";

  /// A valid gRPC ASCII metadata key. Keys ending in `-bin` are binary.
  private static final Pattern KEY = Pattern.compile("[0-9a-z_.-]+(?<!-bin)");

  /// Digits and a unit, as in gRPC over HTTP/2.
  private static final Pattern TIMEOUT = Pattern.compile("(\\d{1,8})([HMSmun])");

  /// @throws StatusException if the timeout is malformed
  static CallHeaders parse(RequestHead request) throws StatusException {
    Metadata metadata = new Metadata();
    request
        .headers()
        .forEach((name, value) -> {
          if (name.equals(AUTHORIZATION)) {
            put(AUTHORIZATION, value, metadata);
          } else if (name.startsWith(PREFIX)) {
            put(name.substring(PREFIX.length()), value, metadata);
          }
        });
    request
        .header("sec-websocket-protocol")
        .filter(protocols -> protocols.startsWith(SUBPROTOCOL + ","))
        .map(protocols -> protocols.substring(SUBPROTOCOL.length() + 1).strip())
        .ifPresent(token -> put(AUTHORIZATION, token, metadata));
    Optional<String> timeout = request.header("grpc-timeout");
    return new CallHeaders(
        metadata,
        timeout.isPresent() ? Optional.of(parseTimeout(timeout.get())) : Optional.empty());
  }

  private static void put(String key, String value, Metadata metadata) {
    if (KEY.matcher(key).matches()) {
      metadata.put(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER), value);
    }
  }

  private static Duration parseTimeout(String timeout) throws StatusException {
    Matcher matcher = TIMEOUT.matcher(timeout);
    if (!matcher.matches()) {
      throw GatewayErrors.malformed("invalid grpc-timeout: " + timeout);
    }
    long amount = Long.parseLong(matcher.group(1));
    return switch (matcher.group(2)) {
      case "H" -> Duration.ofHours(amount);
      case "M" -> Duration.ofMinutes(amount);
      case "S" -> Duration.ofSeconds(amount);
      case "m" -> Duration.ofMillis(amount);
      case "u" -> Duration.ofNanos(1_000 * amount);
      default -> Duration.ofNanos(amount);
    };
  }
}
