package io.kvorum.server.transport.net;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// The head of an HTTP request, normalized across HTTP/1 and HTTP/2.
///
/// @param path the decoded path, without the query string
/// @param query the decoded query parameters; one without `=` has the value ""
/// @param headers the headers by lowercase name; repeated headers are joined with commas
public record RequestHead(
    String method,
    String path,
    NavigableMap<String, List<String>> query,
    NavigableMap<String, String> headers) {

  /// The sentinel for an invalid request head.
  static final RequestHead MALFORMED = new RequestHead("", "", new TreeMap<>(), new TreeMap<>());

  private static final int MAX_PARAMETERS = 64;

  public RequestHead {
    query = Collections.unmodifiableNavigableMap(new TreeMap<>(query));
    headers = Collections.unmodifiableNavigableMap(new TreeMap<>(headers));
  }

  /// Converts a Netty request, or returns [#MALFORMED] if it is invalid.
  static RequestHead of(HttpRequest head) {
    boolean isHostMissing =
        head.protocolVersion().equals(HttpVersion.HTTP_1_1) // HTTP/1.1 requires a Host header
            && !head.headers().contains(HttpHeaderNames.HOST);
    if (head.decoderResult().isFailure() || isHostMissing) {
      return MALFORMED;
    }
    NavigableMap<String, String> headers = new TreeMap<>();
    head.headers()
        .forEach(
            header ->
                headers.merge(
                    header.getKey().toLowerCase(Locale.ROOT),
                    header.getValue(),
                    (first, next) -> first + ", " + next));
    QueryStringDecoder target =
        new QueryStringDecoder(head.uri(), StandardCharsets.UTF_8, true, MAX_PARAMETERS);
    try {
      HttpUtil.getContentLength(head, 0L); // throws if it is not a number
      return new RequestHead(
          head.method().name(), target.path(), new TreeMap<>(target.parameters()), headers);
    } catch (IllegalArgumentException e) {
      return MALFORMED; // invalid content length or percent-encoding
    }
  }

  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  /// Returns whether the client requests a WebSocket upgrade.
  public boolean isWebSocketUpgrade() {
    return header("upgrade").filter("websocket"::equalsIgnoreCase).isPresent();
  }

  /// Returns all values of a query parameter, in order.
  public List<String> parameters(String name) {
    return query.getOrDefault(name, List.of());
  }
}
