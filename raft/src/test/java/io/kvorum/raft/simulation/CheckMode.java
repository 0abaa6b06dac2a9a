package io.kvorum.raft.simulation;

/// Selects which invariants are checked.
enum CheckMode {
  EVERYTHING,
  /// Skips the durability rules (raft-I8, raft-I9, raft-I11, raft-I13, raft-I22) and checks only
  /// their consequences. This shows that the simulation can produce the failures that those rules
  /// prevent.
  CONSEQUENCES
}
