package io.kvorum.replica.kv;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.Compare.CompareTarget;

/// Evaluates a transaction compare against a single key-value (etcd API: Compare). Used both at
/// apply time and for read-only transactions.
public final class GuardRule {
  private GuardRule() {}

  /// Returns whether the stored key-value satisfies the compare. If the operand does not match the
  /// target, 0 or an empty value is used. An unknown target compares as equal, and an unknown
  /// operator always succeeds.
  public static boolean holds(Compare guard, KeyValue stored) {
    int order =
        switch (guard.getTarget()) {
          case VERSION -> Long.compare(stored.version(), guard.getVersion());
          case CREATE -> Long.compare(stored.createRevision(), guard.getCreateRevision());
          case MOD -> Long.compare(stored.modRevision(), guard.getModRevision());
          case LEASE -> Long.compare(stored.lease(), guard.getLease());
          case VALUE -> KEY_ORDER.compare(stored.value(), guard.getValue());
          case UNRECOGNIZED -> 0;
        };
    return holds(guard, order);
  }

  /// Returns whether the compare succeeds for a missing key. All numeric fields are treated as 0,
  /// and a value compare always fails, even with `NOT_EQUAL`.
  public static boolean holdsForMissing(Compare guard) {
    return guard.getTarget() != CompareTarget.VALUE
        && holds(guard, new KeyValue(guard.getKey(), ByteString.EMPTY, 0, 0, 0, 0));
  }

  private static boolean holds(Compare guard, int order) {
    return switch (guard.getResult()) {
      case EQUAL -> order == 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case NOT_EQUAL -> order != 0;
      case UNRECOGNIZED -> true;
    };
  }
}
