package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// The comparison must detect every difference except those the API allows (spec/api.md §3.1).
class ComparisonTest {
  private static final Command PUT = new Command.Put(PutRequest.getDefaultInstance());

  @Test
  void errors_differentMessage_differ() {
    RpcResult expected = new RpcResult.Failed(Status.Code.NOT_FOUND, "requested lease not found");
    RpcResult actual = new RpcResult.Failed(Status.Code.NOT_FOUND, "requested lease not found.");

    assertThat(Comparison.ofResults(PUT, expected, actual)).isPresent();
  }

  @Test
  void errors_differentCode_differ() {
    RpcResult expected = new RpcResult.Failed(Status.Code.NOT_FOUND, "requested lease not found");
    RpcResult actual = new RpcResult.Failed(Status.Code.UNKNOWN, "requested lease not found");

    assertThat(Comparison.ofResults(PUT, expected, actual)).isPresent();
  }

  @Test
  void putResponses_emptyPrevKvDropped_differ() {
    PutResponse with = PutResponse.newBuilder().setPrevKv(KeyValue.getDefaultInstance()).build();

    assertThat(
            Comparison.ofResults(
                PUT,
                new RpcResult.Success(with),
                new RpcResult.Success(PutResponse.getDefaultInstance())))
        .isPresent();
  }

  @Test
  void sortedRange_tiesInOtherOrder_areEqual() {
    Command.Range range = sorted(SortTarget.VERSION);

    assertThat(
            Comparison.ofResults(
                range,
                rangeResult(false, keyValue("a", 2), keyValue("b", 2), keyValue("c", 5)),
                rangeResult(false, keyValue("b", 2), keyValue("a", 2), keyValue("c", 5))))
        .isEmpty();
  }

  @Test
  void sortedRange_otherSortOrder_differs() {
    Command.Range range = sorted(SortTarget.VERSION);

    assertThat(
            Comparison.ofResults(
                range,
                rangeResult(false, keyValue("a", 2), keyValue("c", 5)),
                rangeResult(false, keyValue("c", 5), keyValue("a", 2))))
        .isPresent();
  }

  @Test
  void sortedRange_tiesTruncatedByLimit_mayOmitAnyOfThem() {
    Command.Range range = sorted(SortTarget.VERSION);

    assertThat(
            Comparison.ofResults(
                range,
                rangeResult(true, keyValue("a", 1), keyValue("b", 2)),
                rangeResult(true, keyValue("a", 1), keyValue("c", 2))))
        .isEmpty();
    assertThat(
            Comparison.ofResults(
                range,
                rangeResult(true, keyValue("a", 1), keyValue("b", 2)),
                rangeResult(true, keyValue("x", 1), keyValue("b", 2))))
        .isPresent();
  }

  @Test
  void keyOrder_keysSwapped_differ() {
    Command.Range range = sorted(SortTarget.KEY);

    assertThat(
            Comparison.ofResults(
                range,
                rangeResult(false, keyValue("a", 2), keyValue("b", 2)),
                rangeResult(false, keyValue("b", 2), keyValue("a", 2))))
        .isPresent();
  }

  @Test
  void txn_tiesInNestedRange_areEqual() {
    RangeRequest range = sorted(SortTarget.VERSION).request();
    Command.Txn txn =
        new Command.Txn(
            TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(range))
                .build());

    assertThat(
            Comparison.ofResults(
                txn,
                txnOf(rangeResult(false, keyValue("a", 2), keyValue("b", 2))),
                txnOf(rangeResult(false, keyValue("b", 2), keyValue("a", 2)))))
        .isEmpty();
  }

  @Test
  void timeToLive_oneSecondApart_isEqual_twoDiffer() {
    Command timeToLive = new Command.LeaseTimeToLive(LeaseTimeToLiveRequest.getDefaultInstance());

    assertThat(Comparison.ofResults(timeToLive, remaining(60), remaining(59))).isEmpty();
    assertThat(Comparison.ofResults(timeToLive, remaining(60), remaining(58))).isPresent();
    assertThat(Comparison.ofResults(timeToLive, remaining(0), remaining(-1))).isPresent();
  }

  @Test
  void events_onePrevKvDropped_differ() {
    Event with = Event.newBuilder().setKv(keyValue("a", 2)).setPrevKv(keyValue("a", 1)).build();
    Event without = with.toBuilder().clearPrevKv().build();

    assertThat(Comparison.ofEvents(watched(with), watched(with))).isEmpty();
    assertThat(Comparison.ofEvents(watched(with), watched(without))).isPresent();
    assertThat(Comparison.ofEvents(watched(with), watched(with, with))).isPresent();
  }

  private static NavigableMap<String, List<Event>> watched(Event... events) {
    NavigableMap<String, List<Event>> watched = new TreeMap<>();
    watched.put("stream 1 id 0", List.of(events));
    return watched;
  }

  private static RpcResult remaining(long seconds) {
    return new RpcResult.Success(LeaseTimeToLiveResponse.newBuilder().setTTL(seconds).build());
  }

  private static Command.Range sorted(SortTarget target) {
    return new Command.Range(
        RangeRequest.newBuilder()
            .setSortOrder(RangeRequest.SortOrder.ASCEND)
            .setSortTarget(target)
            .build());
  }

  private static RpcResult rangeResult(boolean more, KeyValue... kvs) {
    return new RpcResult.Success(
        RangeResponse.newBuilder().addAllKvs(List.of(kvs)).setMore(more).build());
  }

  private static RpcResult txnOf(RpcResult range) {
    RangeResponse response = (RangeResponse) ((RpcResult.Success) range).message();
    return new RpcResult.Success(
        TxnResponse.newBuilder()
            .setSucceeded(true)
            .addResponses(ResponseOp.newBuilder().setResponseRange(response))
            .build());
  }

  private static KeyValue keyValue(String key, long version) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setVersion(version)
        .setModRevision(7)
        .build();
  }
}
