package io.kvorum.replica.lease;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.peer.CallFailure;
import io.kvorum.replica.peer.CallFailure.Refusal;
import io.kvorum.replica.peer.PeerAnswer;
import io.kvorum.replica.peer.PeerCalls;
import io.kvorum.replica.peer.PeerQuestion;
import io.kvorum.replica.proposal.LoopTasks;
import java.time.Duration;
import java.util.List;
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
/// Requests are idempotent, so it is harmless if the leader receives one twice. A request does not
/// wait for a deposed leader, whose disk may be stalled: it is retried as soon as a successor is
/// known.
///
/// Thread-safe. Once started, a request is confined to its event loop.
public final class ForwardingLessor implements Lessor, AutoCloseable {
  private final Lessor local;

  private final PeerCalls peers;
  private final Supplier<RaftStatus> status;
  private final Limits limits;
  private final LongSupplier nanoClock;
  private final Set<Request<?>> open = ConcurrentHashMap.newKeySet();
  private volatile boolean isClosed;

  /// @param local serves requests while this member is the leader
  /// @param status supplies the Raft node's latest published status
  public ForwardingLessor(
      Lessor local,
      PeerCalls peers,
      Supplier<RaftStatus> status,
      Limits limits,
      LongSupplier nanoClock) {
    this.local = local;

    this.peers = peers;
    this.status = status;
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  /// Timeouts and the concurrency limit for requests.
  ///
  /// @param requestTimeout the overall timeout of a request
  /// @param attemptTimeout how long to wait for one member's response; longer than it takes to
  ///   revoke an expired lease
  /// @param open the maximum number of in-flight requests; excess ones fail with
  ///   [LeaseFailure#TOO_MANY_REQUESTS]
  public record Limits(Duration requestTimeout, Duration attemptTimeout, int open) {
    /// Returns the defaults for a request timeout: a third of it per attempt, and up to 65,536
    /// in-flight requests.
    public static Limits of(Duration requestTimeout) {
      return new Limits(requestTimeout, Duration.ofMillis(requestTimeout.toMillis() / 3), 64 << 10);
    }
  }

  @Override
  public void keepAlive(LeaseId lease, Executor loop, Callback<KeepAliveResult> callback) {
    start(
        loop,
        callback,
        request -> local.keepAlive(lease, loop, request),
        (leader, request) ->
            ask(leader, new PeerQuestion.KeepAlive(lease), request, PeerAnswer.KeepAlive::answer));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor loop, Callback<TimeToLiveResult> callback) {
    start(
        loop,
        callback,
        request -> local.timeToLive(lease, loop, request),
        (leader, request) ->
            ask(
                leader,
                new PeerQuestion.TimeToLive(lease),
                request,
                PeerAnswer.TimeToLive::answer));
  }

  /// Lists the leases known to this member. It does not query the leader, so recently granted
  /// leases may be missing.
  @Override
  public void leases(Executor loop, Callback<List<ListedLease>> callback) {
    local.leases(loop, callback);
  }

  private <A extends PeerAnswer, T> void ask(
      MemberId leader, PeerQuestion<A> question, Request<T> request, Function<A, T> answerOf) {
    peers.ask(
        leader,
        question,
        limits.attemptTimeout(),
        request.loop,
        new PeerCalls.Callback<>() {
          @Override
          public void answered(A answer) {
            request.answered(answerOf.apply(answer));
          }

          @Override
          public void failed(CallFailure failure) {
            boolean isOverloaded =
                failure instanceof CallFailure.Refused(var why) && why == Refusal.OVERLOADED;
            request.failed(
                isOverloaded ? LeaseFailure.TOO_MANY_REQUESTS : LeaseFailure.NOT_PRIMARY);
          }
        });
  }

  private <T> void start(
      Executor loop,
      Callback<T> callback,
      Consumer<Request<T>> askHere,
      BiConsumer<MemberId, Request<T>> askPeer) {
    if (open.size() >= limits.open()) {
      loop.execute(() -> callback.failed(LeaseFailure.TOO_MANY_REQUESTS));
      return;
    }
    Request<T> request = new Request<>(loop, callback, askHere, askPeer);
    open.add(request);
    request.ask();
    if (isClosed) {
      loop.execute(() -> request.end(LeaseFailure.STOPPED));
    }
  }

  /// Retries parked requests and fails those that have timed out. Called a few times per second.
  public void tick(long nowNanos) {
    RaftStatus now = status.get();
    LoopTasks tasks = new LoopTasks();
    for (Request<?> request : open) {
      if (nowNanos - request.startedNanos >= limits.requestTimeout().toNanos()) {
        tasks.add(request.loop, request::expire);
      } else if (request.needsAttempt(now)) {
        tasks.add(request.loop, request::ask);
      }
    }
    tasks.dispatch();
  }

  /// Fails all pending and future requests.
  @Override
  public void close() {
    isClosed = true;
    LoopTasks tasks = new LoopTasks();
    open.forEach(request -> tasks.add(request.loop, () -> request.end(LeaseFailure.STOPPED)));
    tasks.dispatch();
  }

  /// A client request, which also serves as the callback for each of its attempts.
  private final class Request<T> implements Callback<T> {
    final Executor loop;
    final long startedNanos = nanoClock.getAsLong();
    private volatile boolean isParked = true;
    private volatile long attemptTerm;
    private final Callback<T> callback;
    private final Consumer<Request<T>> askHere;
    private final BiConsumer<MemberId, Request<T>> askPeer;
    private boolean isDone;

    Request(
        Executor loop,
        Callback<T> callback,
        Consumer<Request<T>> askHere,
        BiConsumer<MemberId, Request<T>> askPeer) {
      this.loop = loop;
      this.callback = callback;
      this.askHere = askHere;
      this.askPeer = askPeer;
    }

    boolean needsAttempt(RaftStatus now) {
      return isParked || (now.term() > attemptTerm && now.leader().isPresent());
    }

    void ask() {
      RaftStatus now = status.get();
      if (isDone || !needsAttempt(now)) {
        return;
      }
      attemptTerm = now.term();
      isParked = false;
      if (now.role() == RoleKind.LEADER) {
        askHere.accept(this);
      } else {
        now.leader()
            .ifPresentOrElse(
                leader -> askPeer.accept(leader, this), () -> failed(LeaseFailure.NO_LEADER));
      }
    }

    @Override
    public void answered(T answer) {
      if (isFirstEnd()) {
        callback.answered(answer);
      }
    }

    @Override
    public void failed(LeaseFailure failure) {
      switch (failure) {
        case NOT_PRIMARY, NO_LEADER, LEADER_CHANGED -> isParked = true;
        case TIMED_OUT, TOO_MANY_REQUESTS, STOPPED -> end(failure);
      }
    }

    void expire() {
      boolean knowsLeader = status.get().leader().isPresent();
      end(knowsLeader ? LeaseFailure.TIMED_OUT : LeaseFailure.NO_LEADER);
    }

    void end(LeaseFailure failure) {
      if (isFirstEnd()) {
        callback.failed(failure);
      }
    }

    private boolean isFirstEnd() {
      boolean isFirst = !isDone;
      isDone = true;
      open.remove(this);
      return isFirst;
    }
  }
}
