package io.kvorum.server.admission;

/// The unit of fair sharing. All connections of a tenant draw on one share, so a client gains
/// nothing by opening more. Tenants are comparable, because a client with an IPv6 subnet can choose
/// addresses whose hash codes collide.
sealed interface Tenant {
  /// A user, or the common name of a verified client certificate.
  record Authenticated(String name) implements Tenant, Comparable<Authenticated> {
    @Override
    public int compareTo(Authenticated other) {
      return name.compareTo(other.name);
    }

    @Override
    public String toString() {
      return "user " + name;
    }
  }

  /// All unauthenticated clients from one IP address.
  record Anonymous(String address) implements Tenant, Comparable<Anonymous> {
    @Override
    public int compareTo(Anonymous other) {
      return address.compareTo(other.address);
    }

    @Override
    public String toString() {
      return address;
    }
  }
}
