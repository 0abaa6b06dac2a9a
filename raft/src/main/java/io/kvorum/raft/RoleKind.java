package io.kvorum.raft;

/// A member's role, as reported by the core.
public enum RoleKind {
  FOLLOWER,
  PRE_CANDIDATE,
  CANDIDATE,
  LEADER
}
