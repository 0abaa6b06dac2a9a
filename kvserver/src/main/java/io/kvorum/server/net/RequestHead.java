package io.kvorum.server.net;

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

/// The head of an HTTP request, in the same form for HTTP/1 and HTTP/2.
///
/// @param path decoded path without the query
/// @param query decoded query parameters; one without `=` has the value ""
/// @param headers by lower-case name; values of the same name are joined by commas
public record RequestHead(
    String method,
    String path,
    NavigableMap<String, List<String>> query,
    NavigableMap<String, String> headers) {

  /// Stands for a request head that is not valid.
  static final RequestHead MALFORMED = new RequestHead("", "", new TreeMap<>(), new TreeMap<>());

  private static final int MAX_PARAMETERS = 64;

  public RequestHead {
    query = Collections.unmodifiableNavigableMap(new TreeMap<>(query));
    headers = Collections.unmodifiableNavigableMap(new TreeMap<>(headers));
  }

  /// Converts what Netty has parsed; returns [#MALFORMED] if that is not possible.
  static RequestHead of(HttpRequest head) {
    boolean lacksHost =
        head.protocolVersion().equals(HttpVersion.HTTP_1_1) // which requires the header
            && !head.headers().contains(HttpHeaderNames.HOST);
    if (head.decoderResult().isFailure() || lacksHost) {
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
      HttpUtil.getContentLength(head, 0L); // throws if it is no number
      return new RequestHead(
          head.method().name(), target.path(), new TreeMap<>(target.parameters()), headers);
    } catch (IllegalArgumentException e) {
      return MALFORMED; // or the target has an invalid escape
    }
  }

  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  /// Whether the client wants to go on with a WebSocket.
  public boolean wantsWebSocket() {
    return header("upgrade").filter("websocket"::equalsIgnoreCase).isPresent();
  }

  /// All values of a query parameter, in order.
  public List<String> parameters(String name) {
    return query.getOrDefault(name, List.of());
  }
}
