package io.kvorum.admin.clients;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.WatchStream;
import io.kvorum.mvcc.watch.WatchStream.WatcherLag;
import io.kvorum.proto.admin.Connection;
import io.kvorum.proto.admin.MemberClients;
import io.kvorum.proto.admin.WatchInfo;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.ConnectionActivity;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Lists this member's connections, and finds them by ID.
///
/// The connections to list are selected on a pool thread. Each is then described in a task of its
/// own on its event loop, so the loop can serve clients in between. Thread-safe.
final class ConnectionReporter {
  /// The number of watches that are listed for each connection.
  static final int MAX_WATCHES = 10;

  /// The start and the end of a watch's range are truncated to this size.
  static final int MAX_KEY_BYTES = 128;

  /// The total size of the connections in a report. The report must fit in one peer message,
  /// together with its other fields.
  private static final int MAX_CONNECTIONS_BYTES = PeerRpc.MAX_RESPONSE_BYTES - 64;

  private static final ByteString UNBOUNDED_END = ByteString.copyFrom(new byte[] {0});

  private final Supplier<List<ConnectionAccount>> connections;
  private final Supplier<Map<ConnectionAccount, List<WatchStream>>> watchStreams;
  private final long idOffset;
  private final Executor executor;

  /// @param idOffset added to the sequence numbers of connections. It must be random, so that an ID
  ///   cannot refer to a connection of another member, or of an earlier run of this one
  ConnectionReporter(
      Supplier<List<ConnectionAccount>> connections,
      Supplier<Map<ConnectionAccount, List<WatchStream>>> watchStreams,
      long idOffset,
      Executor executor) {
    this.connections = connections;
    this.watchStreams = watchStreams;
    this.idOffset = idOffset;
    this.executor = executor;
  }

  CompletableFuture<Optional<ConnectionAccount>> find(long id) {
    return CompletableFuture.supplyAsync(
        () -> connections.get().stream().filter(connection -> id(connection) == id).findAny(),
        executor);
  }

  private long id(ConnectionAccount connection) {
    return idOffset + connection.client().connectionId();
  }

  /// Describes the connections with the most traffic, as many as fit in a peer message.
  ///
  /// @param offset how many of the busiest to skip
  CompletableFuture<MemberClients> report(long offset, int limit) {
    return CompletableFuture.completedFuture(offset)
        .thenComposeAsync(skipped -> describeBusiest(skipped, limit), executor);
  }

  private CompletableFuture<MemberClients> describeBusiest(long offset, int limit) {
    List<ConnectionAccount> open = connections.get();
    Map<ConnectionAccount, List<WatchStream>> streams = watchStreams.get();
    List<CompletableFuture<Connection>> descriptions =
        open.stream()
            // The totals are copied, because they must not change during the sort.
            .map(connection -> Map.entry(connection, connection.activity().totalBytes()))
            .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
            .skip(offset)
            .limit(limit)
            .map(Map.Entry::getKey)
            .map(connection ->
                CompletableFuture.supplyAsync(
                    () -> describe(connection, streams.getOrDefault(connection, List.of())),
                    connection.activity().loop()))
            .toList();
    return CompletableFuture.allOf(descriptions.toArray(CompletableFuture<?>[]::new))
        .thenApplyAsync(done -> assemble(open.size(), descriptions), executor);
  }

  private static MemberClients assemble(int count, List<CompletableFuture<Connection>> described) {
    MemberClients.Builder report = MemberClients.newBuilder().setConnectionCount(count);
    int bytes = 0;
    for (CompletableFuture<Connection> description : described) {
      Connection connection = description.join();
      bytes +=
          CodedOutputStream.computeMessageSize(MemberClients.CONNECTIONS_FIELD_NUMBER, connection);
      if (bytes > MAX_CONNECTIONS_BYTES) {
        break;
      }
      report.addConnections(connection);
    }
    return report.build();
  }

  private Connection describe(ConnectionAccount connection, List<WatchStream> streams) {
    ConnectionActivity activity = connection.activity();
    return Connection.newBuilder()
        .setId(id(connection))
        .setAddress(activity.address())
        .setPrincipal(ClientKey.of(activity, connection.client()).principal())
        .setUserAgent(activity.userAgent())
        .setAgeMillis(activity.age().toMillis())
        .setLoad(activity.load())
        .setWatchCount(streams.stream().mapToLong(WatchStream::watcherCount).sum())
        .addAllWatches(slowestWatches(streams))
        .addAllLeases(activity.leases())
        .build();
  }

  /// Returns the watches that lag the most, slowest first. Ranking the streams first avoids sorting
  /// all the watchers of a connection that has many streams.
  private static List<WatchInfo> slowestWatches(List<WatchStream> streams) {
    return streams.stream()
        .filter(stream -> stream.watcherCount() > 0)
        .map(stream -> Map.entry(stream, stream.lagRevisions()))
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .limit(MAX_WATCHES)
        .flatMap(entry -> entry.getKey().slowestWatchers(MAX_WATCHES).stream())
        .sorted(Comparator.comparingLong(WatcherLag::revisions).reversed())
        .limit(MAX_WATCHES)
        .map(ConnectionReporter::toWatchInfo)
        .toList();
  }

  private static WatchInfo toWatchInfo(WatcherLag watcher) {
    KeyRange range = watcher.range();
    ByteString end = range.isSingleKey() ? ByteString.EMPTY : range.end().orElse(UNBOUNDED_END);
    return WatchInfo.newBuilder()
        .setKey(truncate(range.start()))
        .setRangeEnd(truncate(end))
        .setLagRevisions(watcher.revisions())
        .build();
  }

  private static ByteString truncate(ByteString key) {
    return key.substring(0, Math.min(key.size(), MAX_KEY_BYTES));
  }
}
