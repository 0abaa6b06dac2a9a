package io.kvorum.raft.snapshot;

import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.membership.MemberId;

/// Records snapshot transfer metrics. Called on the stream threads and must not block.
public interface SnapshotMeter {
  /// A no-op implementation.
  SnapshotMeter NONE = new SnapshotMeter() {};

  /// Called when a stream to `peer` starts.
  default void sending(MemberId peer) {}

  /// Follows every [#sending].
  default void sent(MemberId peer, Delivery delivery, long nanos) {}

  /// Called when a stream from `peer` starts.
  default void receiving(MemberId peer) {}

  /// Follows every [#receiving].
  default void received(MemberId peer, Delivery delivery, long nanos) {}
}
