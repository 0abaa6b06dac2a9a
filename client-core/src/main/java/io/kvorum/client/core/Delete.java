package io.kvorum.client.core;

import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.RequestOp;

/// A request that deletes keys.
public record Delete(DeleteRangeRequest request) implements Op {
  public static Delete of(RequestRange keys) {
    return new Delete(
        DeleteRangeRequest.newBuilder().setKey(keys.key()).setRangeEnd(keys.end()).build());
  }

  public static Delete of(String key) {
    return of(RequestRange.key(key));
  }

  public static Delete prefix(String prefix) {
    return of(RequestRange.prefix(prefix));
  }

  /// Includes the deleted key-values in the response.
  public Delete withPrevKv() {
    return new Delete(request.toBuilder().setPrevKv(true).build());
  }

  @Override
  public RequestOp toRequestOp() {
    return RequestOp.newBuilder().setRequestDeleteRange(request).build();
  }
}
