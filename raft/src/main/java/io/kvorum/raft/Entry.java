package io.kvorum.raft;

import com.google.protobuf.ByteString;

/// An entry in the replicated log. The payload is opaque to this module and is already in its wire
/// encoding.
public record Entry(EntryId id, EntryKind kind, ByteString payload) {
  public long term() {
    return id.term();
  }

  public long index() {
    return id.index();
  }

  /// The payload size, to which all entry size limits apply.
  public int payloadBytes() {
    return payload.size();
  }
}
