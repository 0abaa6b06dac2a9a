package io.kvorum.raft.snapshot;

import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.membership.MemberId;

/// Records snapshot transfer metrics. Called on the stream threads and must not block.
public interface SnapshotTransferListener {
  /// A no-op implementation.
  SnapshotTransferListener NONE = new SnapshotTransferListener() {};

  /// Called when a stream to `peer` starts.
  default void onSendStarted(MemberId peer) {}

  /// Called when a stream to `peer` finishes, once per [#onSendStarted].
  default void onSendFinished(MemberId peer, Delivery delivery, long nanos) {}

  /// Called when a stream from `peer` starts.
  default void onReceiveStarted(MemberId peer) {}

  /// Called when a stream from `peer` finishes, once per [#onReceiveStarted].
  default void onReceiveFinished(MemberId peer, Delivery delivery, long nanos) {}
}
