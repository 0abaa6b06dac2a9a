package io.kvorum.simulation.check;

import static io.kvorum.simulation.check.Violation.Guarantee.STRICT_SERIALIZABILITY;

import io.grpc.Status;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.simulation.check.ReferenceStore.Result;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// Checks strict serializability. A response names its revision, so it must be what the reference
/// store returns there, and that revision must not precede anything that had been visible anywhere
/// when the call began. In the end, every revision must belong to exactly one call.
public final class KvChecker {
  /// The errors which promise that a write has had no effect.
  private static final Set<Status.Code> REJECTIONS =
      EnumSet.of(
          Status.Code.INVALID_ARGUMENT,
          Status.Code.NOT_FOUND,
          Status.Code.OUT_OF_RANGE,
          Status.Code.PERMISSION_DENIED,
          Status.Code.UNAUTHENTICATED);

  private final AppliedHistory history;
  private final ReferenceStore store;
  private final BitSet explained = new BitSet();
  private final List<Call> indeterminate = new ArrayList<>();
  private long lastResponseRevision;

  /// A request, with the revision and the compacted revision when it was sent.
  public record Call(RequestOp request, long minRevision, long minCompacted) {
    boolean isSerializable() {
      TxnRequest txn = request.getRequestTxn();
      return request.hasRequestTxn()
          ? Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
              .allMatch(operation -> operation.getRequestRange().getSerializable())
          : request.getRequestRange().getSerializable();
    }
  }

  public KvChecker(AppliedHistory history) {
    this.history = history;
    this.store = history.store();
  }

  public Call begin(RequestOp request) {
    AppliedHistory.Position visible = history.visible();
    return new Call(
        request, Math.max(visible.revision(), lastResponseRevision), visible.compactedRevision());
  }

  /// Accepts a revision that another checker is responsible for.
  void explain(long revision) {
    explained.set((int) revision);
  }

  /// Checks a response whose header has `revision`.
  public void onResponse(Call call, ResponseOp response, long revision) {
    STRICT_SERIALIZABILITY.check(
        revision <= store.revision() && (call.isSerializable() || revision >= call.minRevision()),
        "%s was sent at revision %s and returned at %s, but has revision %s",
        call.request(),
        call.minRevision(),
        store.revision(),
        revision);
    lastResponseRevision = Math.max(lastResponseRevision, revision);
    long readRevision = call.request().getRequestRange().getRevision();
    STRICT_SERIALIZABILITY.check(
        readRevision == 0 || call.isSerializable() || readRevision >= call.minCompacted(),
        "%s has read below the compacted revision %s",
        call.request(),
        call.minCompacted());

    boolean isWrite = isWrite(response);
    Result expected = store.execute(call.request(), isWrite ? revision - 1 : revision);
    Result actual =
        new Result(withoutHeaders(response), isWrite ? store.eventsAt(revision) : List.of());
    STRICT_SERIALIZABILITY.check(
        actual.equals(expected),
        "%s at revision %s returned %s and changed %s, instead of %s and %s",
        call.request(),
        revision,
        actual.response(),
        actual.events(),
        expected.response(),
        expected.events());
    if (isWrite) {
      STRICT_SERIALIZABILITY.check(
          revision > call.minRevision() && !explained.get((int) revision),
          "%s has the revision %s of another write",
          call.request(),
          revision);
      explain(revision);
    }
  }

  public void onFailure(Call call, Status status) {
    if (call.request().hasRequestRange()) {
      checkRevisionError(call, String.valueOf(status.getDescription()));
    } else if (!REJECTIONS.contains(status.getCode())) {
      indeterminate.add(call);
    }
  }

  private void checkRevisionError(Call call, String error) {
    RangeRequest read = call.request().getRequestRange();
    boolean isUnfounded =
        error.endsWith("has been compacted")
            ? read.getRevision() == 0 || read.getRevision() >= history.compactedRevision()
            : error.endsWith("is a future revision")
                && !call.isSerializable()
                && read.getRevision() <= call.minRevision();
    STRICT_SERIALIZABILITY.check(!isUnfounded, "%s has failed with %s", read, error);
  }

  /// Checks that calls with an unknown outcome explain the remaining revisions. Values are unique,
  /// so a put that takes effect twice is found. Two deletes can look alike.
  public void finish() {
    indeterminate.sort(Comparator.comparingLong(Call::minRevision));
    for (int revision = explained.nextClearBit(2);
        revision <= store.revision();
        revision = explained.nextClearBit(revision + 1)) {
      List<Event> events = store.eventsAt(revision);
      int cause = indeterminate.size() - 1;
      while (cause >= 0 && !explains(indeterminate.get(cause), revision)) {
        cause--;
      }
      STRICT_SERIALIZABILITY.check(
          cause >= 0, "no call explains revision %s: %s", revision, events);
      if (events.stream().anyMatch(event -> event.getType() == Event.EventType.PUT)) {
        indeterminate.remove(cause);
      }
    }
  }

  private boolean explains(Call call, long revision) {
    return call.minRevision() < revision
        && store.execute(call.request(), revision - 1).events().equals(store.eventsAt(revision));
  }

  private static boolean isWrite(ResponseOp response) {
    return response.hasResponsePut()
        || response.getResponseDeleteRange().getDeleted() > 0
        || (response.hasResponseTxn()
            && response.getResponseTxn().getResponsesList().stream().anyMatch(KvChecker::isWrite));
  }

  private static ResponseOp withoutHeaders(ResponseOp response) {
    ResponseOp.Builder bare = ResponseOp.newBuilder();
    switch (response.getResponseCase()) {
      case RESPONSE_RANGE ->
          bare.setResponseRange(response.getResponseRange().toBuilder().clearHeader());
      case RESPONSE_PUT -> bare.setResponsePut(response.getResponsePut().toBuilder().clearHeader());
      case RESPONSE_DELETE_RANGE ->
          bare.setResponseDeleteRange(response.getResponseDeleteRange().toBuilder().clearHeader());
      case RESPONSE_TXN -> {
        TxnResponse txn = response.getResponseTxn();
        bare.setResponseTxn(
            TxnResponse.newBuilder()
                .setSucceeded(txn.getSucceeded())
                .addAllResponses(
                    txn.getResponsesList().stream().map(KvChecker::withoutHeaders).toList()));
      }
      case RESPONSE_NOT_SET -> {}
    }
    return bare.build();
  }
}
