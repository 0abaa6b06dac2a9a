package io.kvorum.e2e.cluster;

/// The direction from one member to another. Members are counted from 0.
public record Route(int from, int to) {
  /// The opposite direction.
  public Route reverse() {
    return new Route(to, from);
  }
}
