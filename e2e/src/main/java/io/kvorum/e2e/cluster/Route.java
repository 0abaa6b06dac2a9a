package io.kvorum.e2e.cluster;

/// One direction between two members, which are identified by their zero-based indexes.
public record Route(int from, int to) {
  /// The opposite direction.
  public Route reverse() {
    return new Route(to, from);
  }
}
