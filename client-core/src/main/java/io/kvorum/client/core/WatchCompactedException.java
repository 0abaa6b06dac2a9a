package io.kvorum.client.core;

import io.grpc.Status;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchResponse;

/// Signals that a watch requested a compacted revision. To recover, read the keys again and watch
/// from that response's revision plus one.
public final class WatchCompactedException extends RpcException {
  private static final long serialVersionUID = 1;

  private final long compactedRevision;
  private final ResponseHeader header;

  WatchCompactedException(WatchResponse response) {
    super(
        Outcome.NOT_APPLIED,
        Status.OUT_OF_RANGE.withDescription(
            "etcdserver: mvcc: required revision has been compacted"));
    this.compactedRevision = response.getCompactRevision();
    this.header = response.getHeader();
  }

  /// The oldest revision that a watch can still start from.
  public long compactedRevision() {
    return compactedRevision;
  }

  /// The header of the response that canceled the watch.
  public ResponseHeader header() {
    return header;
  }
}
