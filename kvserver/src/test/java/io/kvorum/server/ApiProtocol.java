package io.kvorum.server;

/// The protocol a test uses to call the client API.
public enum ApiProtocol {
  GRPC,
  /// Through the gateway; see [JsonChannel].
  JSON
}
