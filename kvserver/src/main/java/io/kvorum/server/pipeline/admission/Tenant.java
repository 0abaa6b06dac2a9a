package io.kvorum.server.pipeline.admission;

/// The unit of fair sharing. All connections of a tenant draw on one share, so a client gains
/// nothing by opening more.
sealed interface Tenant {
  /// A user, or the common name of a verified client certificate.
  record Authenticated(String name) implements Tenant {
    @Override
    public String toString() {
      return "user " + name;
    }
  }

  /// All unauthenticated clients from one IP address.
  record Anonymous(String address) implements Tenant {
    @Override
    public String toString() {
      return address;
    }
  }
}
