package io.kvorum.e2e.differential;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;

/// One step of a script. Watch streams are identified by slot number.
sealed interface Command {

  record Range(RangeRequest request) implements Command {}

  /// A Range, sent as RangeStream to servers that support it.
  record RangeStream(RangeRequest request) implements Command {}

  record Put(PutRequest request) implements Command {}

  record DeleteRange(DeleteRangeRequest request) implements Command {}

  record Txn(TxnRequest request) implements Command {}

  record Compact(CompactionRequest request) implements Command {}

  record LeaseGrant(LeaseGrantRequest request) implements Command {}

  record LeaseRevoke(LeaseRevokeRequest request) implements Command {}

  record LeaseKeepAlive(LeaseKeepAliveRequest request) implements Command {}

  record LeaseTimeToLive(LeaseTimeToLiveRequest request) implements Command {}

  record LeaseLeases(LeaseLeasesRequest request) implements Command {}

  record Alarm(AlarmRequest request) implements Command {}

  /// Creates a watcher.
  ///
  /// @param compactedRevision the compacted revision at the time the command was generated
  record WatchCreate(int stream, WatchCreateRequest request, long compactedRevision)
      implements Command {}

  record WatchCancel(int stream, long watchId) implements Command {}

  /// Half-closes a stream. Its watchers stay active.
  record WatchHalfClose(int stream) implements Command {}

  /// Cancels the stream in this slot, if any, and opens a new one.
  record WatchReopen(int stream) implements Command {}

  /// Returns whether this command can affect which events or previous key-values are still
  /// deliverable. All earlier events must arrive before it is sent.
  default boolean affectsDelivery() {
    return switch (this) {
      case Compact _, WatchCancel _, WatchReopen _ -> true;
      case Range _,
          RangeStream _,
          Put _,
          DeleteRange _,
          Txn _,
          LeaseGrant _,
          LeaseRevoke _,
          LeaseKeepAlive _,
          LeaseTimeToLive _,
          LeaseLeases _,
          Alarm _,
          WatchCreate _,
          WatchHalfClose _ ->
          false;
    };
  }

  /// Formats the command as one line of a failure report.
  default String line() {
    return switch (this) {
      case Range(var request) -> line("Range", request);
      case RangeStream(var request) -> line("RangeStream", request);
      case Put(var request) -> line("Put", request);
      case DeleteRange(var request) -> line("DeleteRange", request);
      case Txn(var request) -> line("Txn", request);
      case Compact(var request) -> line("Compact", request);
      case LeaseGrant(var request) -> line("LeaseGrant", request);
      case LeaseRevoke(var request) -> line("LeaseRevoke", request);
      case LeaseKeepAlive(var request) -> line("LeaseKeepAlive", request);
      case LeaseTimeToLive(var request) -> line("LeaseTimeToLive", request);
      case LeaseLeases(var request) -> line("LeaseLeases", request);
      case Alarm(var request) -> line("Alarm", request);
      case WatchCreate(var stream, var request, var compacted) ->
          line("WatchCreate stream " + stream + " (compacted " + compacted + ")", request);
      case WatchCancel(var stream, var watchId) ->
          "WatchCancel stream " + stream + " id " + watchId;
      case WatchHalfClose(var stream) -> "WatchHalfClose stream " + stream;
      case WatchReopen(var stream) -> "WatchReopen stream " + stream;
    };
  }

  private static String line(String name, Message request) {
    String text = TextFormat.printer().emittingSingleLine(true).printToString(request);
    return name + " { " + RpcResult.abbreviate(text) + " }";
  }
}
