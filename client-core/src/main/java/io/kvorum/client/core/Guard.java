package io.kvorum.client.core;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.Compare.CompareTarget;

/// A comparison that guards a [Txn]. For a range, it must be true for every key.
public record Guard(Compare compare) {
  /// True if the key does not exist.
  public static Guard absent(String key) {
    return createRevision(RequestRange.key(key), CompareResult.EQUAL, 0);
  }

  /// True if the key exists.
  public static Guard present(String key) {
    return createRevision(RequestRange.key(key), CompareResult.GREATER, 0);
  }

  public static Guard version(RequestRange keys, CompareResult operator, long version) {
    return new Guard(of(keys, operator, CompareTarget.VERSION).setVersion(version).build());
  }

  public static Guard createRevision(RequestRange keys, CompareResult operator, long revision) {
    return new Guard(of(keys, operator, CompareTarget.CREATE).setCreateRevision(revision).build());
  }

  public static Guard modRevision(RequestRange keys, CompareResult operator, long revision) {
    return new Guard(of(keys, operator, CompareTarget.MOD).setModRevision(revision).build());
  }

  /// Compares values lexicographically as unsigned bytes. Always false for a missing key.
  public static Guard value(RequestRange keys, CompareResult operator, ByteString value) {
    return new Guard(of(keys, operator, CompareTarget.VALUE).setValue(value).build());
  }

  public static Guard lease(RequestRange keys, CompareResult operator, long lease) {
    return new Guard(of(keys, operator, CompareTarget.LEASE).setLease(lease).build());
  }

  private static Compare.Builder of(
      RequestRange keys, CompareResult operator, CompareTarget target) {
    return Compare.newBuilder()
        .setKey(keys.key())
        .setRangeEnd(keys.end())
        .setResult(operator)
        .setTarget(target);
  }
}
