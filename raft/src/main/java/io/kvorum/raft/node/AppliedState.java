package io.kvorum.raft.node;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.Configuration;

/// The state machine's position at startup, which is stored atomically with its data (raft-RC1).
///
/// @param applied the last applied entry
/// @param configuration the configuration in effect at that entry
public record AppliedState(EntryId applied, Configuration configuration) {}
