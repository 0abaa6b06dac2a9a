package io.kvorum.raft.log;

/// An open log and the metadata recovered from it.
public record Recovery(SegmentedLog log, RecoveredLog recovered) {}
