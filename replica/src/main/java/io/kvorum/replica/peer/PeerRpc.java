package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.CallFailure.RejectionReason;
import io.kvorum.replica.proposal.CallbackBatch;
import io.kvorum.replica.proto.peer.CallRequest;
import io.kvorum.replica.proto.peer.CallResponse;
import io.kvorum.replica.proto.peer.PeerMessage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A request-response RPC layer between members, on top of the peer transport.
///
/// ```
/// send --flush--> sent --response--> succeeded | rejected
///  |      |        |--timeout, connection lost--> no response (the peer may have acted)
///  |      |--dropped--> not sent (no effect)
///  |--limit reached, closed--> not sent
/// ```
///
/// Requests issued in the same event loop iteration are batched, because clients renew all their
/// leases together. Request IDs are never reused, even across restarts, and a response is accepted
/// only from the member the request was sent to, so a late response cannot be matched to the wrong
/// request.
///
/// Thread-safe. Callbacks are never invoked while holding a lock.
public final class PeerRpc implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerRpc.class);

  private final Transport transport;
  private final Limits limits;
  private final LongSupplier nanoClock;
  private final AtomicLong nextRequestId;
  private final Map<Long, PendingCall<?>> pending = new ConcurrentHashMap<>();
  private final AtomicInteger inboundCount = new AtomicInteger();
  private final PeerMessageBatcher outgoing = new PeerMessageBatcher();
  private final AtomicBoolean isFlushScheduled = new AtomicBoolean();
  private final Executor replyExecutor = this::runAndFlush;
  private volatile boolean isClosed;

  /// @param firstRequestId must be greater than every request ID used before the last restart
  public PeerRpc(long firstRequestId, Transport transport, Limits limits, LongSupplier nanoClock) {
    this.nextRequestId = new AtomicLong(firstRequestId);
    this.transport = transport;
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  /// Sends messages to other members, without blocking and with at-most-once delivery.
  public interface Transport {
    /// Returns false if the message was dropped. A true result does not guarantee delivery.
    boolean send(MemberId to, ByteString message);
  }

  /// Limits on in-flight requests.
  ///
  /// @param maxOutbound the maximum number of outbound requests; excess ones are not sent
  /// @param maxInbound the maximum number of inbound requests; excess ones are rejected
  public record Limits(int maxOutbound, int maxInbound) {
    /// Matches the limit on pending client lease requests. Uses about 10 MB when full.
    public static final Limits DEFAULT = new Limits(64 << 10, 64 << 10);

    public Limits {
      if (maxOutbound < 1 || maxInbound < 1) {
        throw new IllegalArgumentException("limits must be positive");
      }
    }
  }

  /// Receives the outcome of a request exactly once, on the event loop passed with the request.
  public interface Callback<RespT extends PeerResponse> {
    void onResponse(RespT response);

    void onFailure(CallFailure failure);
  }

  /// Sends a request to another member asynchronously.
  public <RespT extends PeerResponse> void call(
      MemberId peer,
      PeerRequest<RespT> request,
      Duration timeout,
      Executor eventLoop,
      Callback<RespT> callback) {
    long deadlineNanos = nanoClock.getAsLong() + timeout.toNanos();
    PendingCall<RespT> call = new PendingCall<>(peer, request, deadlineNanos, eventLoop, callback);
    if (isClosed || pending.size() >= limits.maxOutbound()) {
      eventLoop.execute(() -> callback.onFailure(new CallFailure.NotSent()));
      return;
    }
    long requestId = nextRequestId.getAndIncrement();
    pending.put(requestId, call);
    outgoing.add(peer, CallCodec.encodeRequest(requestId, request));
    if (isFlushScheduled.compareAndSet(false, true)) {
      eventLoop.execute(this::flush);
    }
    if (isClosed) {
      failAll(ignored -> true);
    }
  }

  /// Handles a message from a peer. Called on the event loop of the peer's connection.
  ///
  /// @param handler serves the requests in the message
  public void onMessage(MemberId from, ByteString message, PeerHandler handler) {
    onMessage(from, message, request -> onRequestReceived(from, request, handler));
  }

  /// Like [#onMessage], for a member that only sends requests. It rejects those that it receives.
  public void onMessageWhileStopped(MemberId from, ByteString message) {
    onMessage(
        from,
        message,
        request ->
            outgoing.add(
                from, CallCodec.encodeRejection(request.getRequestId(), RejectionReason.STOPPED)));
  }

  private void onMessage(MemberId from, ByteString message, Consumer<CallRequest> requestHandler) {
    PeerMessage parsed;
    try {
      parsed = PeerMessage.parseFrom(message);
    } catch (InvalidProtocolBufferException e) {
      LOG.atWarn().addKeyValue("peer", from).setCause(e).log("failed to parse peer message");
      return;
    }
    CallbackBatch tasks = new CallbackBatch();
    for (CallResponse response : parsed.getResponsesList()) {
      onResponseReceived(from, response, tasks);
    }
    tasks.dispatch();
    runAndFlush(() -> parsed.getRequestsList().forEach(requestHandler));
  }

  /// Fails the requests already sent to this peer, since they or their responses may have been
  /// lost. Called when a connection to the peer closes or the peer is reported unreachable.
  public void onConnectionLost(MemberId peer) {
    failAll(call -> call.isSent && call.peer.equals(peer));
  }

  /// Fails timed-out calls and flushes buffered messages. Called a few times per second.
  public void tick(long nowNanos) {
    failAll(call -> call.isExpired(nowNanos));
    flush();
  }

  /// Fails all pending and future outbound requests. Inbound requests are served until the
  /// transport closes.
  @Override
  public void close() {
    isClosed = true;
    failAll(ignored -> true);
  }

  private void onResponseReceived(MemberId from, CallResponse response, CallbackBatch tasks) {
    PendingCall<?> call = pending.get(response.getRequestId());
    if (call == null || !call.peer.equals(from) || !pending.remove(response.getRequestId(), call)) {
      return;
    }
    CallCodec.decode(response)
        .ifPresentOrElse(
            decoded -> call.complete(decoded, tasks),
            () -> call.fail(CallCodec.decodeFailure(response), tasks));
  }

  private void onRequestReceived(MemberId from, CallRequest proto, PeerHandler handler) {
    Optional<PeerRequest<?>> request = CallCodec.decode(proto);
    if (request.isEmpty()) {
      outgoing.add(
          from, CallCodec.encodeRejection(proto.getRequestId(), RejectionReason.UNSUPPORTED));
    } else if (inboundCount.incrementAndGet() > limits.maxInbound()) {
      inboundCount.decrementAndGet();
      outgoing.add(
          from, CallCodec.encodeRejection(proto.getRequestId(), RejectionReason.OVERLOADED));
    } else {
      handle(request.get(), new RequestOrigin(from, proto.getRequestId()), handler);
    }
  }

  private void handle(PeerRequest<?> request, RequestOrigin origin, PeerHandler handler) {
    switch (request) {
      case PeerRequest.KeepAlive(var lease) ->
          handler.keepAlive(lease, replyExecutor, new InboundReply<>(origin));
      case PeerRequest.TimeToLive(var lease) ->
          handler.timeToLive(lease, replyExecutor, new InboundReply<>(origin));
      case PeerRequest.Change(var command) ->
          handler.proposeChange(command, replyExecutor, new InboundReply<>(origin));
      case PeerRequest.Hash(var revision) ->
          handler.hash(revision, replyExecutor, new InboundReply<>(origin));
      case PeerRequest.Version() -> handler.version(replyExecutor, new InboundReply<>(origin));
      case PeerRequest.Admin admin ->
          handler.admin(admin, replyExecutor, new InboundReply<>(origin));
    }
  }

  private void runAndFlush(Runnable task) {
    task.run();
    flush();
  }

  private void flush() {
    isFlushScheduled.set(false);
    for (PeerMessageBatcher.OutboundMessage next : outgoing.drain()) {
      boolean isSent = transport.send(next.to(), next.message().toByteString());
      CallbackBatch tasks = new CallbackBatch();
      for (CallRequest request : next.message().getRequestsList()) {
        if (isSent) {
          markSent(request.getRequestId());
        } else {
          fail(request.getRequestId(), new CallFailure.NotSent(), tasks);
        }
      }
      tasks.dispatch();
    }
  }

  private void markSent(long requestId) {
    PendingCall<?> call = pending.get(requestId);
    if (call != null) {
      call.isSent = true;
    }
  }

  private void fail(long requestId, CallFailure failure, CallbackBatch tasks) {
    PendingCall<?> call = pending.remove(requestId);
    if (call != null) {
      call.fail(failure, tasks);
    }
  }

  private void failAll(Predicate<PendingCall<?>> filter) {
    CallbackBatch tasks = new CallbackBatch();
    pending.forEach(
        (requestId, call) -> {
          if (filter.test(call)) {
            fail(requestId, new CallFailure.NoResponse(), tasks);
          }
        });
    tasks.dispatch();
  }

  /// An outbound request awaiting its response. Only the thread that removes it from the pending
  /// map completes it, so it completes exactly once.
  private static final class PendingCall<RespT extends PeerResponse> {
    final MemberId peer;
    private final PeerRequest<RespT> request;
    private final long deadlineNanos;
    private final Executor eventLoop;
    private final Callback<RespT> callback;
    private volatile boolean isSent;

    PendingCall(
        MemberId peer,
        PeerRequest<RespT> request,
        long deadlineNanos,
        Executor eventLoop,
        Callback<RespT> callback) {
      this.peer = peer;
      this.request = request;
      this.deadlineNanos = deadlineNanos;
      this.eventLoop = eventLoop;
      this.callback = callback;
    }

    boolean isExpired(long nowNanos) {
      return nowNanos - deadlineNanos >= 0;
    }

    void complete(PeerResponse response, CallbackBatch tasks) {
      if (request.responseType().isInstance(response)) {
        RespT typed = request.responseType().cast(response);
        tasks.add(eventLoop, () -> callback.onResponse(typed));
      } else {
        fail(new CallFailure.NoResponse(), tasks);
      }
    }

    void fail(CallFailure failure, CallbackBatch tasks) {
      tasks.add(eventLoop, () -> callback.onFailure(failure));
    }
  }

  /// The sender and ID of an inbound request.
  private record RequestOrigin(MemberId from, long requestId) {}

  private final class InboundReply<RespT extends PeerResponse> implements PeerHandler.Reply<RespT> {
    private final RequestOrigin origin;

    InboundReply(RequestOrigin origin) {
      this.origin = origin;
    }

    @Override
    public void respond(RespT response) {
      inboundCount.decrementAndGet();
      outgoing.add(origin.from(), CallCodec.encodeResponse(origin.requestId(), response));
    }

    @Override
    public void reject(RejectionReason reason) {
      inboundCount.decrementAndGet();
      outgoing.add(origin.from(), CallCodec.encodeRejection(origin.requestId(), reason));
    }
  }
}
