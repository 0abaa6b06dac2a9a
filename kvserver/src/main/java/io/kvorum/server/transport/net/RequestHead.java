package io.kvorum.server.transport.net;

import io.kvorum.raft.peer.RequestTarget;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// The head of an HTTP request, normalized across HTTP/1 and HTTP/2.
///
/// @param headers the headers by lowercase name; repeated headers are joined with commas
public record RequestHead(
    String method, RequestTarget target, NavigableMap<String, String> headers) {

  /// The sentinel for an invalid request head.
  static final RequestHead MALFORMED =
      new RequestHead("", new RequestTarget("/", ""), new TreeMap<>());

  public RequestHead {
    headers = Collections.unmodifiableNavigableMap(new TreeMap<>(headers));
  }

  /// Converts a Netty request, or returns [#MALFORMED] if it is invalid.
  static RequestHead of(HttpRequest head) {
    Optional<RequestTarget> target = RequestTarget.of(head);
    if (target.isEmpty()) {
      return MALFORMED;
    }
    NavigableMap<String, String> headers = new TreeMap<>();
    for (Map.Entry<String, String> header : head.headers()) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      headers.merge(name, header.getValue(), (first, next) -> first + ", " + next);
    }
    try {
      HttpUtil.getContentLength(head, 0L); // throws if it is not a number
      return new RequestHead(head.method().name(), target.get(), headers);
    } catch (IllegalArgumentException e) {
      return MALFORMED; // invalid content length
    }
  }

  public String path() {
    return target.path();
  }

  public Map<String, List<String>> query() {
    return target.query();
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
    return query().getOrDefault(name, List.of());
  }
}
