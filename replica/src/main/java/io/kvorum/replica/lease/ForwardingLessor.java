package io.kvorum.replica.lease;

import com.google.protobuf.MessageLite;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.peer.CallFailure;
import io.kvorum.replica.peer.PeerMethod;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.replica.proposal.CallbackBatch;
import io.kvorum.replica.proto.peer.CallResponse.RejectionReason;
import io.kvorum.replica.proto.peer.PeerKeepAliveRequest;
import io.kvorum.replica.proto.peer.PeerKeepAliveResponse;
import io.kvorum.replica.proto.peer.PeerTimeToLiveRequest;
import io.kvorum.replica.proto.peer.PeerTimeToLiveResponse;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Serves lease requests on any member by forwarding them to the leader, local or remote, and
/// retrying when the leader changes. An election that completes within the request timeout is
/// therefore invisible to the client.
///
/// ```
/// start --> sent ---response, error--> done
///            ^ |                         ^
///       tick | | no leader, no response  | request timeout, shutdown
///            | v                         |
///           parked ----------------------+
/// ```
///
/// The leader responds from its own state, and may have been deposed without knowing it (raft-RI8).
/// So while a request is on its way, this member has a quorum confirm a leader, as for a
/// linearizable read (decision 32). A response counts only if its leader's term is at least the
/// confirmed one. Any successor was then elected after the request began, and has reset the lease
/// to its full TTL. (A checkpoint could shorten that, but a renewal clears it.) The lease thus
/// lasts at least its TTL from the time when the client sent the keep-alive.
///
/// Requests are idempotent, so it is harmless if the leader receives one twice. A request does not
/// wait for a deposed leader, whose disk may be stalled: it is retried as soon as a successor is
/// known.
///
/// Thread-safe. Once started, a request is confined to its event loop.
public final class ForwardingLessor implements Lessor, AutoCloseable {
  /// Both are safe to retry.
  private static final PeerMethod<PeerKeepAliveRequest, PeerKeepAliveResponse> KEEP_ALIVE =
      new PeerMethod<>("KeepAlive", PeerKeepAliveRequest.parser(), PeerKeepAliveResponse.parser());

  private static final PeerMethod<PeerTimeToLiveRequest, PeerTimeToLiveResponse> TIME_TO_LIVE =
      new PeerMethod<>(
          "TimeToLive", PeerTimeToLiveRequest.parser(), PeerTimeToLiveResponse.parser());

  private final Lessor local;
  private final PeerRpc peers;
  private final LinearizableReads.Barrier reads;
  private final Supplier<RaftStatus> status;
  private final Limits limits;
  private final LongSupplier nanoClock;
  private final Set<Request<?>> inFlight = ConcurrentHashMap.newKeySet();
  private volatile boolean isClosed;

  /// @param local serves requests while this member is the leader
  /// @param status supplies the Raft node's latest published status
  public ForwardingLessor(
      Lessor local,
      PeerRpc peers,
      LinearizableReads.Barrier reads,
      Supplier<RaftStatus> status,
      Limits limits,
      LongSupplier nanoClock) {
    this.local = local;
    this.peers = peers;
    this.reads = reads;
    this.status = status;
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  /// Serves the requests that other members forward to this one.
  public static void serve(PeerRpc peers, Lessor local) {
    peers.register(
        KEEP_ALIVE,
        (request, executor, reply) ->
            local.keepAlive(
                new LeaseId(request.getLeaseId()),
                executor,
                replyWith(reply, ForwardingLessor::encode)));
    peers.register(
        TIME_TO_LIVE,
        (request, executor, reply) ->
            local.timeToLive(
                new LeaseId(request.getLeaseId()),
                executor,
                replyWith(reply, ForwardingLessor::encode)));
  }

  private static PeerKeepAliveResponse encode(KeepAliveResult result) {
    return PeerKeepAliveResponse.newBuilder()
        .setTtlSeconds(result instanceof KeepAliveResult.Renewed(var ttl) ? ttl : 0)
        .build();
  }

  private static PeerTimeToLiveResponse encode(TimeToLiveResult result) {
    return result instanceof TimeToLiveResult.Alive(var remaining, var granted)
        ? PeerTimeToLiveResponse.newBuilder()
            .setRemainingSeconds(remaining)
            .setGrantedSeconds(granted)
            .build()
        : PeerTimeToLiveResponse.getDefaultInstance();
  }

  private static KeepAliveResult decode(PeerKeepAliveResponse response) {
    return response.getTtlSeconds() > 0
        ? new KeepAliveResult.Renewed(response.getTtlSeconds())
        : new KeepAliveResult.NotFound();
  }

  private static TimeToLiveResult decode(PeerTimeToLiveResponse response) {
    return response.getGrantedSeconds() > 0
        ? new TimeToLiveResult.Alive(
            Math.max(0, response.getRemainingSeconds()), response.getGrantedSeconds())
        : new TimeToLiveResult.NotFound();
  }

  private static <T, RespT> Callback<T> replyWith(
      PeerRpc.Reply<RespT> reply, Function<T, RespT> encoder) {
    return new Callback<>() {
      @Override
      public void onSuccess(T result) {
        reply.respond(encoder.apply(result));
      }

      @Override
      public void onFailure(LeaseFailure failure) {
        reply.reject(
            switch (failure) {
              case NOT_PRIMARY, NO_LEADER -> RejectionReason.NOT_LEADER;
              case TIMED_OUT -> RejectionReason.TIMED_OUT;
              case TOO_MANY_REQUESTS -> RejectionReason.OVERLOADED;
              case STOPPED -> RejectionReason.STOPPED;
            });
      }
    };
  }

  /// Timeouts and the concurrency limit for requests.
  ///
  /// @param requestTimeout the overall timeout for a request
  /// @param attemptTimeout how long to wait for a single member to respond; longer than the time
  ///   needed to revoke an expired lease
  /// @param maxInFlight the maximum number of in-flight requests; further requests fail with
  ///   [LeaseFailure#TOO_MANY_REQUESTS]
  public record Limits(Duration requestTimeout, Duration attemptTimeout, int maxInFlight) {
    /// Returns the defaults for a request timeout: a third of it per attempt, and up to 65,536
    /// in-flight requests.
    public static Limits of(Duration requestTimeout) {
      return new Limits(requestTimeout, Duration.ofMillis(requestTimeout.toMillis() / 3), 64 << 10);
    }
  }

  @Override
  public void keepAlive(LeaseId lease, Executor eventLoop, Callback<KeepAliveResult> callback) {
    start(
        eventLoop,
        callback,
        attempt -> local.keepAlive(lease, eventLoop, attempt),
        (leader, attempt) ->
            forwardToLeader(
                leader,
                KEEP_ALIVE,
                PeerKeepAliveRequest.newBuilder().setLeaseId(lease.value()).build(),
                eventLoop,
                attempt,
                ForwardingLessor::decode));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor eventLoop, Callback<TimeToLiveResult> callback) {
    start(
        eventLoop,
        callback,
        attempt -> local.timeToLive(lease, eventLoop, attempt),
        (leader, attempt) ->
            forwardToLeader(
                leader,
                TIME_TO_LIVE,
                PeerTimeToLiveRequest.newBuilder().setLeaseId(lease.value()).build(),
                eventLoop,
                attempt,
                ForwardingLessor::decode));
  }

  private <ReqT extends MessageLite, RespT extends MessageLite, T> void forwardToLeader(
      MemberId leader,
      PeerMethod<ReqT, RespT> method,
      ReqT peerRequest,
      Executor eventLoop,
      Callback<T> attempt,
      Function<RespT, T> toResult) {
    peers.call(
        leader,
        method,
        peerRequest,
        limits.attemptTimeout(),
        eventLoop,
        new PeerRpc.Callback<>() {
          @Override
          public void onResponse(RespT response) {
            attempt.onSuccess(toResult.apply(response));
          }

          @Override
          public void onFailure(CallFailure failure) {
            boolean isOverloaded =
                failure instanceof CallFailure.Rejected(var reason)
                    && reason == RejectionReason.OVERLOADED;
            attempt.onFailure(
                isOverloaded ? LeaseFailure.TOO_MANY_REQUESTS : LeaseFailure.NOT_PRIMARY);
          }
        });
  }

  private <T> void start(
      Executor eventLoop,
      Callback<T> callback,
      Consumer<Callback<T>> localSender,
      BiConsumer<MemberId, Callback<T>> remoteSender) {
    if (inFlight.size() >= limits.maxInFlight()) {
      eventLoop.execute(() -> callback.onFailure(LeaseFailure.TOO_MANY_REQUESTS));
      return;
    }
    Request<T> request = new Request<>(eventLoop, callback, localSender, remoteSender);
    inFlight.add(request);
    reads.whenReady(eventLoop, LinearizableReads.Requirement.CONFIRMED, request);
    request.send();
    if (isClosed) {
      eventLoop.execute(() -> request.fail(LeaseFailure.STOPPED));
    }
  }

  /// Retries parked requests and fails those that have timed out. Called a few times per second.
  public void tick(long nowNanos) {
    RaftStatus current = status.get();
    CallbackBatch tasks = new CallbackBatch();
    for (Request<?> request : inFlight) {
      if (nowNanos - request.startNanos >= limits.requestTimeout().toNanos()) {
        tasks.add(request.eventLoop, request::expire);
      } else if (request.shouldSend(current)) {
        tasks.add(request.eventLoop, request::send);
      }
    }
    tasks.dispatch();
  }

  /// Fails all pending and future requests.
  @Override
  public void close() {
    isClosed = true;
    CallbackBatch tasks = new CallbackBatch();
    inFlight.forEach(
        request -> tasks.add(request.eventLoop, () -> request.fail(LeaseFailure.STOPPED)));
    tasks.dispatch();
  }

  /// A result, and a term that its sender had reached as the leader.
  private record Response<T>(T result, long term) {}

  /// A client request, which also receives the confirmation of the leader.
  private final class Request<T> implements LinearizableReads.Callback {
    final Executor eventLoop;
    final long startNanos = nanoClock.getAsLong();
    private volatile boolean isParked = true;
    private volatile long attemptTerm;
    private final Callback<T> callback;
    private final Consumer<Callback<T>> localSender;
    private final BiConsumer<MemberId, Callback<T>> remoteSender;
    private OptionalLong confirmedTerm = OptionalLong.empty();
    private Optional<Response<T>> response = Optional.empty();
    private boolean isDone;

    Request(
        Executor eventLoop,
        Callback<T> callback,
        Consumer<Callback<T>> localSender,
        BiConsumer<MemberId, Callback<T>> remoteSender) {
      this.eventLoop = eventLoop;
      this.callback = callback;
      this.localSender = localSender;
      this.remoteSender = remoteSender;
    }

    boolean shouldSend(RaftStatus current) {
      return isParked || (current.term() > attemptTerm && current.leader().isPresent());
    }

    void send() {
      RaftStatus current = status.get();
      if (isDone || !shouldSend(current)) {
        return;
      }
      attemptTerm = current.term();
      isParked = false;
      Attempt attempt = new Attempt(current.term());
      if (current.role() == RoleKind.LEADER) {
        localSender.accept(attempt);
      } else {
        current
            .leader()
            .ifPresentOrElse(
                leader -> remoteSender.accept(leader, attempt),
                () -> attempt.onFailure(LeaseFailure.NO_LEADER));
      }
    }

    /// The status is published before any read that was confirmed in its term, so the term here is
    /// never lower than the one that the quorum confirmed.
    @Override
    public void onReadReady() {
      confirmedTerm = OptionalLong.of(status.get().term());
      completeIfConfirmed();
    }

    @Override
    public void onFailure(ReadFailure failure) {
      if (failure == ReadFailure.TIMED_OUT) {
        expire();
      } else {
        fail(LeaseFailure.of(failure));
      }
    }

    private void completeIfConfirmed() {
      if (response.isEmpty() || confirmedTerm.isEmpty()) {
        return;
      }
      if (response.get().term() < confirmedTerm.getAsLong()) {
        send();
      } else if (tryComplete()) {
        callback.onSuccess(response.get().result());
      }
    }

    void expire() {
      boolean hasLeader = status.get().leader().isPresent();
      fail(hasLeader ? LeaseFailure.TIMED_OUT : LeaseFailure.NO_LEADER);
    }

    void fail(LeaseFailure failure) {
      if (tryComplete()) {
        callback.onFailure(failure);
      }
    }

    private boolean tryComplete() {
      boolean isFirst = !isDone;
      isDone = true;
      inFlight.remove(this);
      return isFirst;
    }

    /// Receives the outcome of sending the request to the leader of one term.
    private final class Attempt implements Callback<T> {
      private final long term;

      Attempt(long term) {
        this.term = term;
      }

      @Override
      public void onSuccess(T result) {
        if (response.filter(other -> other.term() > term).isEmpty()) {
          response = Optional.of(new Response<>(result, term));
          completeIfConfirmed();
        }
      }

      @Override
      public void onFailure(LeaseFailure failure) {
        switch (failure) {
          case NOT_PRIMARY, NO_LEADER -> isParked = true;
          case TIMED_OUT, TOO_MANY_REQUESTS, STOPPED -> fail(failure);
        }
      }
    }
  }
}
