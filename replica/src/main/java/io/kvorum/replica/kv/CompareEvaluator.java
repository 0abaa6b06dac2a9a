package io.kvorum.replica.kv;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.Compare.CompareTarget;
import java.util.List;

/// Evaluates a transaction compare against a single key-value (etcd API: Compare). Used both at
/// apply time and for read-only transactions.
public final class CompareEvaluator {
  private CompareEvaluator() {}

  /// Returns whether the stored key-value satisfies the compare. If the operand does not match the
  /// target, 0 or an empty value is used. An unknown target compares as equal, and an unknown
  /// operator always succeeds.
  public static boolean matches(Compare compare, StoredKeyValue kv) {
    int order =
        switch (compare.getTarget()) {
          case VERSION -> Long.compare(kv.version(), compare.getVersion());
          case CREATE -> Long.compare(kv.createRevision(), compare.getCreateRevision());
          case MOD -> Long.compare(kv.modRevision(), compare.getModRevision());
          case LEASE -> Long.compare(kv.lease(), compare.getLease());
          case VALUE -> KEY_ORDER.compare(kv.value(), compare.getValue());
          case UNRECOGNIZED -> 0;
        };
    return matches(compare, order);
  }

  /// Returns the fields needed to evaluate the compares. Only a value compare loads values.
  public static Projection projectionFor(List<Compare> compares) {
    for (Compare compare : compares) {
      if (compare.getTarget() == CompareTarget.VALUE) {
        return Projection.FULL;
      }
    }
    return Projection.METADATA;
  }

  /// Returns whether the compare succeeds for a missing key. All numeric fields are treated as 0,
  /// and a value compare always fails, even with `NOT_EQUAL`.
  public static boolean matchesMissingKey(Compare compare) {
    return compare.getTarget() != CompareTarget.VALUE
        && matches(compare, new StoredKeyValue(compare.getKey(), ByteString.EMPTY, 0, 0, 0, 0));
  }

  private static boolean matches(Compare compare, int order) {
    return switch (compare.getResult()) {
      case EQUAL -> order == 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case NOT_EQUAL -> order != 0;
      case UNRECOGNIZED -> true;
    };
  }
}
