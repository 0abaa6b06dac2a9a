package io.kvorum.standby;

import io.kvorum.proto.etcd.WatchResponse;
import java.util.List;

/// Passes the responses of a [SourceWatch] from a thread of the client to the `standby` thread, in
/// order.
interface WatchBuffer extends AutoCloseable {
  /// Adds a response. Runs on a thread of the client. An exception ends the watch.
  void add(WatchResponse response);

  /// Removes and returns a bounded amount of responses, which is empty only if none is left.
  ///
  /// @param mayWait whether it may wait briefly for the first
  List<WatchResponse> take(boolean mayWait);

  @Override
  void close();
}
