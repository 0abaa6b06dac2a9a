package io.kvorum.e2e.differential;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import java.util.List;

/// Generates random KV requests covering every API option (spec/api.md §3.1).
final class KvScript {
  private static final int UNKNOWN_ENUM_NUMBER = 9;

  private final Rng rng;
  private final ScriptState state;
  private final LeaseScript leases;

  KvScript(Rng rng, ScriptState state, LeaseScript leases) {
    this.rng = rng;
    this.state = state;
    this.leases = leases;
  }

  ByteString key() {
    return rng.oneIn(150) ? ByteString.EMPTY : rng.oneOf(Keys.ALL);
  }

  /// Picks a range end for `key`: a single key, open-ended, a prefix, any other key, or an empty
  /// range.
  ByteString rangeEnd(ByteString key) {
    return switch (rng.below(10)) {
      case 0, 1, 2 -> ByteString.EMPTY;
      case 3, 4 -> Keys.ZERO;
      case 5 -> Keys.prefixEnd(key);
      case 6 -> key;
      default -> rng.oneOf(Keys.ALL);
    };
  }

  ByteString value() {
    return rng.oneIn(3) ? ByteString.copyFromUtf8("v" + rng.below(1000)) : rng.oneOf(Keys.VALUES);
  }

  /// Picks a revision, usually near the current or the compacted one.
  long revision() {
    return switch (rng.below(12)) {
      case 0, 1, 2 -> state.currentRevision() - rng.below(12);
      case 3 -> state.currentRevision() + 1 + rng.below(3);
      case 4, 5 -> state.compacted() - 1 + rng.below(4);
      case 6 -> -rng.between(1, 4);
      case 7 -> rng.oneIn(4) ? Long.MAX_VALUE : state.currentRevision();
      case 8 -> rng.oneIn(4) ? Long.MIN_VALUE : state.currentRevision() - 1;
      default -> rng.between(0, state.currentRevision() + 1);
    };
  }

  RangeRequest range() {
    RangeRequest.Builder range = baseRange();
    if (rng.oneIn(3)) {
      SortOrder order = rng.oneOf(List.of(SortOrder.NONE, SortOrder.ASCEND, SortOrder.DESCEND));
      range.setSortOrder(order).setSortTargetValue(rng.below(SortTarget.VALUE_VALUE + 1));
    }
    if (rng.oneIn(150)) {
      range.setSortTargetValue(UNKNOWN_ENUM_NUMBER);
    } else if (rng.oneIn(150)) {
      range.setSortOrderValue(UNKNOWN_ENUM_NUMBER);
    }
    if (rng.oneIn(4)) {
      addFilters(range);
    }
    return range.build();
  }

  /// Generates a key-ordered range without filters, as RangeStream requires.
  RangeRequest streamedRange() {
    RangeRequest.Builder range = baseRange();
    if (rng.oneIn(4)) {
      range.setSortOrder(SortOrder.ASCEND);
    }
    return range.build();
  }

  private RangeRequest.Builder baseRange() {
    ByteString key = key();
    RangeRequest.Builder range = RangeRequest.newBuilder().setKey(key).setRangeEnd(rangeEnd(key));
    if (rng.oneIn(3)) {
      range.setLimit(rng.oneIn(8) ? -rng.between(1, 5) : rng.below(8));
    }
    if (rng.oneIn(3)) {
      range.setRevision(revision());
    }
    return range.setSerializable(rng.oneIn(3)).setKeysOnly(rng.oneIn(6)).setCountOnly(rng.oneIn(8));
  }

  private void addFilters(RangeRequest.Builder range) {
    if (rng.oneIn(2)) {
      range.setMinModRevision(filter());
    }
    if (rng.oneIn(3)) {
      range.setMaxModRevision(filter());
    }
    if (rng.oneIn(3)) {
      range.setMinCreateRevision(filter());
    }
    if (rng.oneIn(3)) {
      range.setMaxCreateRevision(filter());
    }
  }

  private long filter() {
    return rng.oneIn(8) ? -rng.between(1, 4) : state.currentRevision() - rng.below(25);
  }

  PutRequest put() {
    return put(key());
  }

  PutRequest put(ByteString key) {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(key).setPrevKv(rng.oneIn(3));
    boolean ignoreValue = rng.oneIn(12);
    boolean ignoreLease = rng.oneIn(12);
    if (!ignoreValue || rng.oneIn(8)) {
      put.setValue(value());
    }
    if (rng.oneIn(4) && (!ignoreLease || rng.oneIn(4))) {
      put.setLease(leases.leaseToAttach());
    }
    return put.setIgnoreValue(ignoreValue).setIgnoreLease(ignoreLease).build();
  }

  DeleteRangeRequest deleteRange() {
    ByteString key = key();
    return DeleteRangeRequest.newBuilder()
        .setKey(key)
        .setRangeEnd(rangeEnd(key))
        .setPrevKv(rng.oneIn(2))
        .build();
  }

  CompactionRequest compaction() {
    long revision =
        switch (rng.below(8)) {
          case 0 -> state.compacted();
          case 1 -> state.currentRevision() + 1 + rng.below(3);
          case 2 -> -rng.between(1, 4);
          case 3 -> 0;
          case 4 -> state.currentRevision();
          default -> state.currentRevision() - rng.below(60);
        };
    return CompactionRequest.newBuilder().setRevision(revision).setPhysical(rng.oneIn(3)).build();
  }

  /// Generates a put whose value is too large for the log, or even for the transport (spec/api.md
  /// §4.2).
  PutRequest oversizedPut() {
    return PutRequest.newBuilder()
        .setKey(rng.oneOf(Keys.ALL))
        .setValue(ByteString.copyFrom(new byte[rng.oneIn(2) ? 1_600_000 : 2_200_000]))
        .build();
  }
}
