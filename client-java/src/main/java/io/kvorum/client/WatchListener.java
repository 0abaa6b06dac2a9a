package io.kvorum.client;

import java.util.List;

/// Receives the events of a watch. Callbacks run one at a time on the client's [callback
/// executor][ClientBuilder#executor], and may block: a watch that falls behind resumes from
/// history.
public interface WatchListener<K, V> {
  /// Called with the events of one or more whole revisions, in order.
  void onEvents(List<WatchEvent<K, V>> events) throws Exception;

  /// Called exactly once when the watch ends for any reason other than [Subscription#close]: its
  /// revision was compacted (`COMPACTED`), the cluster has gone back to an earlier revision
  /// (`FUTURE_REVISION`), an event was too large, a key could not be decoded, [#onEvents] threw, or
  /// the client was closed. A watch that loses its access only [waits][Subscription#failure].
  void onError(ClientException error);
}
