package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.Txn;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.ArrayList;
import java.util.List;

/// The permits that must be held for a write to take effect.
record Fence(List<Guard> guards) {
  static final Fence NONE = new Fence(List.of());

  Fence {
    guards = List.copyOf(guards);
  }

  /// Returns a fence that also requires `permit`.
  Fence and(Permit permit) {
    RequestRange key = RequestRange.key(ByteString.copyFrom(permit.key().toByteArray()));
    List<Guard> all = new ArrayList<>(guards);
    all.add(Guard.createRevision(key, CompareResult.EQUAL, permit.fencingToken()));
    // A key that has been detached from its lease is no longer in the queue.
    permit.leaseId().ifPresent(lease -> all.add(Guard.lease(key, CompareResult.EQUAL, lease)));
    return new Fence(all);
  }

  boolean isEmpty() {
    return guards.isEmpty();
  }

  /// Returns a transaction that executes `write` if the permits are held. Nesting keeps a lost
  /// permit distinguishable from a failed guard of `write` itself.
  Txn around(Op write) {
    return Txn.when(guards.toArray(Guard[]::new)).then(write);
  }

  /// Returns the response of the write in a transaction from [#around].
  ///
  /// @throws ClientException with the reason `PERMIT_LOST` if it was not executed
  static ResponseOp unwrap(TxnResponse response) {
    if (!response.getSucceeded()) {
      throw Failures.permitLost();
    }
    return response.getResponses(0);
  }
}
