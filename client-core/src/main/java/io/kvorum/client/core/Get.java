package io.kvorum.client.core;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RequestOp;

/// A request that reads keys. By default, it is a linearizable read of the whole range at the
/// current revision.
public record Get(RangeRequest request) implements Op {
  public static Get of(RequestRange keys) {
    return new Get(RangeRequest.newBuilder().setKey(keys.key()).setRangeEnd(keys.end()).build());
  }

  public static Get of(String key) {
    return of(RequestRange.key(key));
  }

  public static Get prefix(String prefix) {
    return of(RequestRange.prefix(prefix));
  }

  /// Limits the number of key-values returned. The response indicates whether there are more.
  public Get limit(long limit) {
    return new Get(request.toBuilder().setLimit(limit).build());
  }

  /// Reads the keys as of the given revision.
  public Get revision(long revision) {
    return new Get(request.toBuilder().setRevision(revision).build());
  }

  /// Reads the member's local state, which can be stale but is available without a leader.
  public Get serializable() {
    return new Get(request.toBuilder().setSerializable(true).build());
  }

  /// Undoes [#serializable].
  public Get linearizable() {
    return new Get(request.toBuilder().setSerializable(false).build());
  }

  /// Reads the rest of the range, after `lastKey`.
  public Get after(ByteString lastKey) {
    return new Get(request.toBuilder().setKey(RequestRange.successor(lastKey)).build());
  }

  /// Reads the rest of a range in descending order, before `lastKey`.
  public Get before(ByteString lastKey) {
    return new Get(request.toBuilder().setRangeEnd(lastKey).build());
  }

  public Get keysOnly() {
    return new Get(request.toBuilder().setKeysOnly(true).build());
  }

  public Get countOnly() {
    return new Get(request.toBuilder().setCountOnly(true).build());
  }

  /// Returns only keys created at or before `revision`.
  public Get maxCreateRevision(long revision) {
    return new Get(request.toBuilder().setMaxCreateRevision(revision).build());
  }

  public Get sorted(SortTarget target, SortOrder order) {
    return new Get(request.toBuilder().setSortTarget(target).setSortOrder(order).build());
  }

  @Override
  public RequestOp toRequestOp() {
    return RequestOp.newBuilder().setRequestRange(request).build();
  }
}
