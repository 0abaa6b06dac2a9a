package io.kvorum.client.core;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;

/// A request that sets a key.
public record Put(PutRequest request) implements Op {
  public static Put of(ByteString key, ByteString value) {
    return new Put(PutRequest.newBuilder().setKey(key).setValue(value).build());
  }

  public static Put of(String key, String value) {
    return of(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value));
  }

  /// Changes the key's lease without changing its value. The key must exist.
  public static Put leaseOnly(ByteString key, long lease) {
    return new Put(
        PutRequest.newBuilder().setKey(key).setIgnoreValue(true).setLease(lease).build());
  }

  /// Attaches the key to a lease. By default, a put detaches the key from its lease.
  public Put lease(long id) {
    return new Put(request.toBuilder().setLease(id).build());
  }

  /// Keeps the key's current lease. The key must exist.
  public Put keepLease() {
    return new Put(request.toBuilder().setIgnoreLease(true).build());
  }

  /// Includes the previous key-value in the response.
  public Put withPrevKv() {
    return new Put(request.toBuilder().setPrevKv(true).build());
  }

  @Override
  public RequestOp toRequestOp() {
    return RequestOp.newBuilder().setRequestPut(request).build();
  }
}
