package io.kvorum.raft;

import io.kvorum.raft.membership.Configuration;

/// Records that a snapshot or the state store covers every entry up to `id`, along with the
/// configuration at that entry. A compacted log starts immediately after `id`.
public record SnapshotMetadata(EntryId id, Configuration configuration) {}
