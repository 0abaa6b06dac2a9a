package io.kvorum.e2e.differential;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// The allowed differences between Kvorum and etcd, either the current release or 3.4.23, which has
/// an older API. Anything not listed in these tables must match. Section numbers refer to
/// spec/api-3.4-differences.md unless the row cites another page.
///
/// Two more differences need no row, because [ResultNormalizer] removes them for all servers: the
/// order of ties, and the lease in keys_only responses (§2). The scripts contain no progress
/// requests (§3), HashKV or Status calls (§5); see [SingleServerIT].
final class ExpectedDifferences {

  /// How to compare a listed command.
  sealed interface Handling {}

  /// Sends the command only to Kvorum and checks the result.
  record KvorumOnly(String expectation, Predicate<RpcResult> isExpected) implements Handling {}

  /// Sends the command to both servers and compares only part of each result.
  record PartialComparison(UnaryOperator<RpcResult> projection) implements Handling {}

  record Row(String section, String description, Predicate<Command> applies, Handling handling) {}

  private static final int MAX_MESSAGE_BYTES = 2_097_152;
  private static final ByteString ZERO = Keys.ZERO;
  private static final WatchResponse REJECTED_WATCH =
      WatchResponse.newBuilder()
          .setCreated(true)
          .setCanceled(true)
          .setWatchId(-1)
          .setCancelReason("etcdserver: mvcc: required revision has been compacted")
          .build();

  /// Differences from every version of etcd.
  private static final List<Row> ALL_VERSIONS =
      List.of(
          new Row(
              "§1",
              "a put and a delete of an open range around its key: etcd accepts it and may crash",
              ExpectedDifferences::putsInOpenEndedDelete,
              new KvorumOnly(
                  "duplicate key",
                  rpcResult ->
                      rpcResult.equals(
                          new RpcResult.Failed(
                              Status.Code.INVALID_ARGUMENT,
                              "etcdserver: duplicate key given in txn request")))),
          new Row(
              "§1",
              "Alarm with an unknown action: etcd crashes",
              command ->
                  command instanceof Command.Alarm(var request)
                      && request.getAction() == AlarmRequest.AlarmAction.UNRECOGNIZED,
              new KvorumOnly(
                  "no alarms, or InvalidArgument",
                  rpcResult ->
                      switch (rpcResult) {
                        case RpcResult.Success(AlarmResponse alarms) ->
                            alarms.getAlarmsCount() == 0;
                        case RpcResult.Failed(var code, _) -> code == Status.Code.INVALID_ARGUMENT;
                        case RpcResult.Success _, RpcResult.NoResponse _ -> false;
                      })),
          new Row(
              "spec/api.md §4, other statuses",
              "a message above the transport's limit: each gRPC library has its own text",
              command ->
                  command instanceof Command.Put(var request)
                      && request.getSerializedSize() > MAX_MESSAGE_BYTES,
              new PartialComparison(ExpectedDifferences::withoutMessage)));

  private static final List<Row> ETCD_3_4_ONLY =
      List.of(
          new Row(
              "§1, §2",
              "unknown sort_order or sort_target: 3.4 crashes, or responds in key order",
              ExpectedDifferences::hasUnknownSort,
              new KvorumOnly(
                  "InvalidArgument",
                  rpcResult ->
                      rpcResult instanceof RpcResult.Failed(var code, var _)
                          && code == Status.Code.INVALID_ARGUMENT)),
          new Row(
              "§1, §5",
              "Alarm ACTIVATE of NONE: 3.4 crashes, or stores it",
              command ->
                  command instanceof Command.Alarm(var request)
                      && request.getAction() == AlarmRequest.AlarmAction.ACTIVATE
                      && request.getAlarm() == AlarmType.NONE,
              new KvorumOnly(
                  "no alarms",
                  rpcResult ->
                      rpcResult instanceof RpcResult.Success(AlarmResponse alarms)
                          && alarms.getAlarmsCount() == 0)),
          new Row(
              "§3",
              "Watch from a negative revision: 3.4 creates it",
              command ->
                  command instanceof Command.WatchCreate create
                      && create.request().getStartRevision() < 0,
              new KvorumOnly(
                  "refused as compacted",
                  rpcResult ->
                      rpcResult instanceof RpcResult.Success(WatchResponse response)
                          && response.toBuilder().clearHeader().build().equals(REJECTED_WATCH))),
          new Row(
              "§1",
              "a transaction with several errors: 3.4 checks puts before ranges, and keys before"
                  + " leases",
              command -> command instanceof Command.Txn,
              new PartialComparison(rpcResult ->
                  rpcResult instanceof RpcResult.Failed
                      ? new RpcResult.Failed(Status.Code.UNKNOWN, "refused")
                      : rpcResult)),
          new Row(
              "§5",
              "the header of an Alarm response: 3.4 has none",
              command -> command instanceof Command.Alarm,
              new PartialComparison(ExpectedDifferences::withoutAlarmHeader)));

  private ExpectedDifferences() {}

  static Optional<Row> find(Command command, Implementation reference) {
    Stream<Row> older =
        reference == Implementation.ETCD_3_4 ? ETCD_3_4_ONLY.stream() : Stream.empty();
    return Stream.concat(ALL_VERSIONS.stream(), older)
        .filter(row -> row.applies().test(command))
        .findFirst();
  }

  private static RpcResult withoutAlarmHeader(RpcResult rpcResult) {
    return rpcResult instanceof RpcResult.Success(AlarmResponse alarms)
        ? new RpcResult.Success(
            alarms.toBuilder().setHeader(ResponseHeader.getDefaultInstance()).build())
        : rpcResult;
  }

  private static RpcResult withoutMessage(RpcResult rpcResult) {
    return rpcResult instanceof RpcResult.Failed(var code, _)
        ? new RpcResult.Failed(code, "")
        : rpcResult;
  }

  private static boolean hasUnknownSort(Command command) {
    return switch (command) {
      case Command.Range(var request) -> hasUnknownSort(request);
      case Command.RangeStream(var request) -> hasUnknownSort(request);
      case Command.Txn(var request) -> hasUnknownSort(request);
      default -> false; // contains no range
    };
  }

  private static boolean hasUnknownSort(RangeRequest range) {
    return range.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
        || range.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED;
  }

  private static boolean hasUnknownSort(TxnRequest txn) {
    return operations(txn)
        .anyMatch(operation ->
            operation.hasRequestRange()
                ? hasUnknownSort(operation.getRequestRange())
                : operation.hasRequestTxn() && hasUnknownSort(operation.getRequestTxn()));
  }

  private static boolean putsInOpenEndedDelete(Command command) {
    return command instanceof Command.Txn(var txn)
        && operations(txn)
            .anyMatch(operation ->
                operation.hasRequestDeleteRange()
                    && operation.getRequestDeleteRange().getRangeEnd().equals(ZERO))
        && operations(txn).anyMatch(RequestOp::hasRequestPut)
        && (txn.getSuccessCount() == 0 || txn.getFailureCount() == 0);
  }

  private static Stream<RequestOp> operations(TxnRequest txn) {
    return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream());
  }
}
