package io.kvorum.e2e.cluster;

/// A one-way path from one member to another. Members are identified by their zero-based indexes.
public record Route(int from, int to) {
  /// Returns the route in the opposite direction.
  public Route reverse() {
    return new Route(to, from);
  }
}
