package io.kvorum.admin.clients;

import com.google.protobuf.BoolValue;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.admin.ClientsRequest;
import io.kvorum.proto.admin.ClientsResponse;
import io.kvorum.proto.admin.DisconnectRequest;
import io.kvorum.proto.admin.DisconnectResponse;
import io.kvorum.proto.admin.MemberClients;
import io.kvorum.proto.admin.MemberLoad;
import io.kvorum.proto.admin.TopRequest;
import io.kvorum.proto.admin.TopResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.raft.RoleKind;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.peer.PeerBroadcaster.MemberResponse;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.service.watch.WatchService;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves `Top`, `Clients` and `Disconnect` by running them on all members (spec/admin.md §5). Its
/// methods run on the call's event loop.
public final class ClientInspector {
  private static final Logger log = LoggerFactory.getLogger(ClientInspector.class);

  /// The number of clients, and of prefixes, in a response to `Top`.
  private static final Limit SOURCES = new Limit(10, 100);

  /// The number of connections that each member lists in a response to `Clients`.
  private static final Limit CONNECTIONS = new Limit(100, 1_000);

  private static final Status NEGATIVE_LIMIT =
      Status.INVALID_ARGUMENT.withDescription("kvorum: the limit must not be negative");

  /// Each member numbers its connections from a random offset below this bound. With a much smaller
  /// bound, two members could use the same ID. With a much larger one, IDs would be tedious to
  /// type, and from 2^53 on, JavaScript would round them.
  private static final long MAX_ID_OFFSET = 1L << 48;

  private final ServiceContext context;
  private final PeerBroadcaster.Broadcast<TopRequest, TopResponse> top;
  private final PeerBroadcaster.Broadcast<ClientsRequest, MemberClients> clients;
  private final PeerBroadcaster.Broadcast<DisconnectRequest, BoolValue> disconnect;

  private record Limit(int defaultValue, int max) {
    int resolve(int requested) {
      return requested <= 0 ? defaultValue : Math.min(requested, max);
    }
  }

  /// @param connections supplies this member's open connections, on any thread
  public ClientInspector(
      ServiceContext context,
      PeerBroadcaster broadcaster,
      LoadRecorder recorder,
      Supplier<List<ConnectionAccount>> connections,
      WatchService watches,
      RandomGenerator random) {
    this.context = context;
    Supplier<MemberLoad.Builder> gauges =
        () ->
            MemberLoad.newBuilder()
                .setLeader(context.raftStatus().get().role() == RoleKind.LEADER)
                .setConnections(connections.get().size())
                .setWatches(watches.watcherCount());
    // These calls are cheap, and must not wait behind the large reads that they reveal and stop.
    var load = new TopReporter(recorder, gauges, context.pools().smallReads());
    var reporter =
        new ConnectionReporter(
            connections,
            watches::streamsByConnection,
            random.nextLong(MAX_ID_OFFSET),
            context.pools().smallReads());
    this.top =
        broadcaster.register(
            "Top", TopRequest.parser(), TopResponse.parser(), request -> load.report());
    this.clients =
        broadcaster.register(
            "Clients",
            ClientsRequest.parser(),
            MemberClients.parser(),
            request ->
                reporter.report(
                    Integer.toUnsignedLong(request.getOffset()),
                    CONNECTIONS.resolve(request.getLimit())));
    this.disconnect =
        broadcaster.register(
            "Disconnect",
            DisconnectRequest.parser(),
            BoolValue.parser(),
            request -> reporter.find(request.getId()).thenApply(ClientInspector::close));
  }

  public void top(TopRequest request, StreamObserver<TopResponse> observer) {
    Reply<TopResponse> reply = Reply.to(observer);
    if (request.getLimit() < 0) {
      reply.fail(NEGATIVE_LIMIT);
      return;
    }
    int limit = SOURCES.resolve(request.getLimit());
    respond(
        top.callAll(TopRequest.getDefaultInstance())
            .thenApplyAsync(
                reports -> TopReporter.merge(reports, limit), context.pools().smallReads()),
        reply,
        response -> reply.send(response.setHeader(header()).build()));
  }

  public void clients(ClientsRequest request, StreamObserver<ClientsResponse> observer) {
    Reply<ClientsResponse> reply = Reply.to(observer);
    if (request.getLimit() < 0) {
      reply.fail(NEGATIVE_LIMIT);
      return;
    }
    respond(
        clients.callAll(
            ClientsRequest.newBuilder()
                .setLimit(request.getLimit())
                .setOffset(request.getOffset())
                .build()),
        reply,
        reports -> {
          ClientsResponse.Builder response = ClientsResponse.newBuilder().setHeader(header());
          for (MemberResponse<MemberClients> member : reports) {
            response.addMembers(
                member.response().orElse(MemberClients.getDefaultInstance()).toBuilder()
                    .setMember(member.ref())
                    .setReachable(member.response().isPresent()));
          }
          reply.send(response.build());
        });
  }

  public void disconnect(DisconnectRequest request, StreamObserver<DisconnectResponse> observer) {
    Reply<DisconnectResponse> reply = Reply.to(observer);
    respond(
        disconnect.callAll(DisconnectRequest.newBuilder().setId(request.getId()).build()),
        reply,
        results -> {
          if (results.stream()
              .flatMap(member -> member.response().stream())
              .anyMatch(BoolValue::getValue)) {
            reply.send(DisconnectResponse.newBuilder().setHeader(header()).build());
          } else {
            reply.fail(notFound(results));
          }
        });
  }

  private static Status notFound(List<MemberResponse<BoolValue>> results) {
    long unreachable = results.stream().filter(member -> member.response().isEmpty()).count();
    return Status.NOT_FOUND.withDescription(
        unreachable == 0
            ? "kvorum: connection not found"
            : "kvorum: connection not found, but %d of %d members did not respond"
                .formatted(unreachable, results.size()));
  }

  private static BoolValue close(Optional<ConnectionAccount> found) {
    found.ifPresent(connection -> {
      connection.close(); // so that it is no longer listed when the caller gets the response
      connection.disconnect();
      log.atInfo()
          .addKeyValue("address", connection.activity().address())
          .log("closed a client connection at an operator's request");
    });
    return BoolValue.of(found.isPresent());
  }

  /// Passes the result to `responder` on the call's event loop.
  private <T> void respond(CompletableFuture<T> result, Reply<?> reply, Consumer<T> responder) {
    Executor loop = Context.current().fixedContextExecutor(context.loops().current());
    var unused =
        result
            .thenAcceptAsync(responder, loop)
            .exceptionallyAsync(
                failure -> {
                  reply.fail(Status.INTERNAL.withDescription("kvorum: " + failure.getMessage()));
                  return null;
                },
                loop);
  }

  private ResponseHeader header() {
    return context.headers().at(context.access().currentRevision());
  }
}
