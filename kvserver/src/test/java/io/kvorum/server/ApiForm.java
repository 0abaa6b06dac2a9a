package io.kvorum.server;

/// The protocol a test uses to call the client API.
enum ApiForm {
  GRPC,
  /// Through the gateway; see [JsonChannel].
  JSON
}
