package io.kvorum.server.admission;

/// The unit of fair sharing. All connections of a tenant draw on one share, so opening more of them
/// gains a client nothing.
sealed interface Tenant {
  /// A user, or the common name of a verified client certificate.
  record Authenticated(String name) implements Tenant {}

  /// Everyone who connects from one IP address without credentials.
  record Anonymous(String address) implements Tenant {}
}
