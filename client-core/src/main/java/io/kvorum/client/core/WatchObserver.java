package io.kvorum.client.core;

import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.mvcc.Event;
import java.util.List;

/// Receives the events of a watch. Callbacks run serially on the watch's executor. If a listener
/// falls behind, the client cancels the watch on the server and later resumes it from history.
public interface WatchObserver {
  /// Called with the events of one or more revisions. A revision is never split across calls.
  /// Events are delivered exactly once, in revision order.
  void onEvents(List<Event> events);

  /// Like [#onEvents(List)], with the header of the response that contained the last event.
  /// Delegates to that method by default.
  default void onEvents(ResponseHeader header, List<Event> events) {
    onEvents(events);
  }

  /// Called when all events up to `revision` have been delivered.
  default void onProgress(long revision) {}

  /// Like [#onProgress(long)], with the response header. Delegates to that method by default.
  default void onProgress(ResponseHeader header) {
    onProgress(header.getRevision());
  }

  /// Called when the watch's stream fails or cannot be opened. The client keeps trying, and does
  /// not call this method again before [#onReconnect].
  default void onDisconnect(RpcException cause) {}

  /// Called when the watch resumes after a stream failure. No events are lost, unless the cluster
  /// was restored from a backup in the meantime, which the observer must check.
  default void onReconnect() {}

  /// Called when the watch fails; no further callbacks follow. The reason is a
  /// [WatchCompactedException] if the required revision has been compacted. Otherwise, the server
  /// rejected the watch, this listener threw an exception, or the client was closed.
  void onError(RpcException reason);
}
