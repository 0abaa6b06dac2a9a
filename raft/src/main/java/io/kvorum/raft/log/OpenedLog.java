package io.kvorum.raft.log;

/// An open log and the metadata recovered from it.
public record OpenedLog(SegmentedLog log, RecoveredLog recoveredLog) {}
