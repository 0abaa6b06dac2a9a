package io.kvorum.e2e.differential;

import com.google.protobuf.Message;
import io.kvorum.proto.etcd.CompactionResponse;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseRevokeResponse;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// The store state as inferred from the results so far: the current and compacted revisions, and
/// the existing leases and watchers. Used to generate meaningful requests.
final class ScriptState {

  /// An open watch stream.
  static final class Stream {
    final NavigableSet<Long> watchers = new TreeSet<>();
    boolean halfClosed;
  }

  private long currentRevision = 1;
  private long compacted = -1;
  private final NavigableSet<Long> leases = new TreeSet<>();
  private final NavigableMap<Integer, Stream> streams = new TreeMap<>();

  long currentRevision() {
    return currentRevision;
  }

  /// Returns the compacted revision, or -1 before the first compaction.
  long compacted() {
    return compacted;
  }

  List<Long> leases() {
    return new ArrayList<>(leases);
  }

  NavigableMap<Integer, Stream> streams() {
    return streams;
  }

  /// Updates the state from the reference server's result.
  void observe(Command command, RpcResult rpcResult) {
    if (command instanceof Command.WatchReopen(var slot)) {
      streams.put(slot, new Stream());
    } else if (command instanceof Command.WatchHalfClose(var slot)) {
      stream(slot).halfClosed = true;
    } else if (rpcResult instanceof RpcResult.Success(var message)) {
      observe(command, message);
    }
  }

  private Stream stream(int slot) {
    return streams.computeIfAbsent(slot, _ -> new Stream());
  }

  private void observe(Command command, Message message) {
    switch (message) {
      case PutResponse put -> currentRevision = put.getHeader().getRevision();
      case DeleteRangeResponse deleted -> currentRevision = deleted.getHeader().getRevision();
      case TxnResponse txn -> currentRevision = txn.getHeader().getRevision();
      case CompactionResponse _ -> {
        if (command instanceof Command.Compact(var request)) {
          compacted = request.getRevision();
        }
      }
      case LeaseGrantResponse granted -> leases.add(granted.getID());
      case LeaseRevokeResponse revoked -> {
        currentRevision = revoked.getHeader().getRevision();
        if (command instanceof Command.LeaseRevoke(var request)) {
          leases.remove(request.getID());
        }
      }
      case WatchResponse watch -> observe(command, watch);
      default -> {} // other responses do not affect the state
    }
  }

  private void observe(Command command, WatchResponse response) {
    if (command instanceof Command.WatchCreate create && !response.getCanceled()) {
      stream(create.stream()).watchers.add(response.getWatchId());
    } else if (command instanceof Command.WatchCancel(var slot, var watchId)) {
      stream(slot).watchers.remove(watchId);
    }
  }
}
