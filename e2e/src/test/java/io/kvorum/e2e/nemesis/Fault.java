package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.util.List;

/// An active fault.
///
/// @param victims the members that may be down because of it
record Fault(FaultKind kind, List<ClusterMember> victims, Healer healer) {
  /// Heals the fault.
  interface Healer {
    void end() throws IOException;
  }

  Fault {
    victims = List.copyOf(victims);
  }

  void heal() throws IOException {
    healer.end();
  }
}
