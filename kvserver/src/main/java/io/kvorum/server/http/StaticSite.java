package io.kvorum.server.http;

import io.kvorum.server.transport.net.HttpExchange;

/// Public files that a feature serves on the client URLs, in every state of the server.
public interface StaticSite extends HttpExchange.Handler {
  /// Returns whether the site responds to requests for `path`.
  boolean handles(String path);
}
