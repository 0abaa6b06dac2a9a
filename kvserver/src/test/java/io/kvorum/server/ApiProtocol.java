package io.kvorum.server;

/// The protocol a test uses to call the client API.
enum ApiProtocol {
  GRPC,
  /// Through the gateway; see [JsonChannel].
  JSON
}
