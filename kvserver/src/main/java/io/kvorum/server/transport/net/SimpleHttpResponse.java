package io.kvorum.server.transport.net;

import com.google.protobuf.ByteString;
import java.util.List;

/// A complete HTTP response. `content-length` is added when it is sent. The body is omitted for a
/// HEAD request or status 304.
///
/// @param headers the headers, with lowercase names as HTTP/2 requires
public record SimpleHttpResponse(int status, List<Header> headers, ByteString body) {

  /// The JSON content type header.
  public static final Header JSON = new Header("content-type", "application/json");

  public static final SimpleHttpResponse NOT_FOUND = text(404, "404 page not found\n");
  public static final SimpleHttpResponse METHOD_NOT_ALLOWED = text(405, "Method Not Allowed\n");
  public static final SimpleHttpResponse TOO_MANY_REQUESTS =
      text(429, "etcdserver: too many requests\n");

  /// An HTTP header.
  public record Header(String name, String value) {}

  public SimpleHttpResponse {
    headers = List.copyOf(headers);
  }

  /// Returns a JSON response.
  public static SimpleHttpResponse json(int status, ByteString body) {
    return new SimpleHttpResponse(status, List.of(JSON), body);
  }

  /// Returns a plain-text response with the same headers as Go's HTTP server.
  public static SimpleHttpResponse text(int status, String body) {
    return new SimpleHttpResponse(
        status,
        List.of(
            new Header("content-type", "text/plain; charset=utf-8"),
            new Header("x-content-type-options", "nosniff")),
        ByteString.copyFromUtf8(body));
  }
}
