package io.kvorum.mvcc;

import com.google.protobuf.ByteString;

/// A change that stands for a part of the history.
///
/// @param user who made the change; empty if nobody was authenticated, or if that is unknown
/// @param bytes the part of the history that it stands for
public record HistorySample(ByteString key, String user, long bytes) {}
