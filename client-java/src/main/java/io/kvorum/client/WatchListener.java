package io.kvorum.client;

import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.mvcc.Event;
import java.util.List;

/// Receives the events of a watch, one call at a time, on the client's executor. It may be slow:
/// the client then cancels the watch at the server, and later resumes it from history.
public interface WatchListener {
  /// Receives events of one or more revisions. All events of a revision come in the same call. Each
  /// event comes once, in the order of revisions.
  void onEvents(List<Event> events);

  /// Called instead of [#onEvents(List)], with the header of the response that held the last of
  /// these events.
  default void onEvents(ResponseHeader header, List<Event> events) {
    onEvents(events);
  }

  /// All events up to `revision` have been delivered.
  default void onProgress(long revision) {}

  /// Called instead of [#onProgress(long)], with the header of the response.
  default void onProgress(ResponseHeader header) {
    onProgress(header.getRevision());
  }

  /// The watch was created again after its stream broke. No event is lost, unless the cluster was
  /// restored from a backup in the meantime, which a watch cannot detect.
  default void onReconnect() {}

  /// The watch ended, and nothing follows. The reason is a [CompactedException] if its history was
  /// compacted; otherwise the server refused the watch, or this listener threw an exception.
  void onError(ClientException reason);
}
