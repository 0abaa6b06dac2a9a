package io.kvorum.replica.kv;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.Compare.CompareTarget;

/// Evaluates one guard of a transaction for one pair (etcd API: Compare). Members use it while they
/// apply transactions. The services use it for transactions that only read.
public final class GuardRule {
  private GuardRule() {}

  /// Whether the stored pair satisfies the guard. If the guard gives a value of another kind than
  /// its target, it compares with 0 or an empty value. An unknown target counts as equal, and an
  /// unknown operator always holds.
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

  /// Whether the guard holds for a key that does not exist. All numbers of such a key count as 0. A
  /// guard on its value never holds, not even `NOT_EQUAL`.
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
