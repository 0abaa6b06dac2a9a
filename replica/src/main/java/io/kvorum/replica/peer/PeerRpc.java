package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.kvorum.common.Invariant;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.WireCodec;
import io.kvorum.replica.proposal.CallbackBatch;
import io.kvorum.replica.proto.peer.CallRequest;
import io.kvorum.replica.proto.peer.CallResponse;
import io.kvorum.replica.proto.peer.CallResponse.RejectionReason;
import io.kvorum.replica.proto.peer.PeerMessage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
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
  /// The maximum size of an encoded response, which must fit in one peer message.
  public static final int MAX_RESPONSE_BYTES = WireCodec.MAX_SERVER_MESSAGE_BYTES - 1024;

  private static final Logger LOG = LoggerFactory.getLogger(PeerRpc.class);

  private final Transport transport;
  private final Limits limits;
  private final LongSupplier nanoClock;
  private final AtomicLong nextRequestId;
  private final Map<Long, PendingCall<?>> pending = new ConcurrentHashMap<>();
  private final Map<String, Registration<?, ?>> handlers = new ConcurrentHashMap<>();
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
  public interface Callback<RespT> {
    void onResponse(RespT response);

    void onFailure(CallFailure failure);
  }

  /// Serves one method. It is called on the peer event loop, and must not block.
  public interface Handler<ReqT, RespT> {
    /// Handles a request.
    ///
    /// @param replyExecutor runs a task inline, and then sends all the replies that it produced in
    ///   one message
    /// @param reply must be used exactly once, from any thread
    void handle(ReqT request, Executor replyExecutor, Reply<RespT> reply);
  }

  /// Completes one inbound request.
  public interface Reply<RespT> {
    /// A response above [#MAX_RESPONSE_BYTES] is replaced by a rejection.
    void respond(RespT response);

    void reject(RejectionReason reason);
  }

  private record Registration<ReqT extends MessageLite, RespT extends MessageLite>(
      PeerMethod<ReqT, RespT> method, Handler<ReqT, RespT> handler) {}

  /// Sends a request to another member asynchronously.
  public <ReqT extends MessageLite, RespT extends MessageLite> void call(
      MemberId peer,
      PeerMethod<ReqT, RespT> method,
      ReqT request,
      Duration timeout,
      Executor eventLoop,
      Callback<RespT> callback) {
    long deadlineNanos = nanoClock.getAsLong() + timeout.toNanos();
    PendingCall<RespT> call =
        new PendingCall<>(peer, method.responseParser(), deadlineNanos, eventLoop, callback);
    if (isClosed || pending.size() >= limits.maxOutbound()) {
      eventLoop.execute(() -> callback.onFailure(new CallFailure.NotSent()));
      return;
    }
    long requestId = nextRequestId.getAndIncrement();
    pending.put(requestId, call);
    outgoing.add(
        peer,
        CallRequest.newBuilder()
            .setRequestId(requestId)
            .setMethod(method.name())
            .setPayload(request.toByteString())
            .build());
    if (isFlushScheduled.compareAndSet(false, true)) {
      eventLoop.execute(this::flush);
    }
    if (isClosed) {
      failAll(ignored -> true);
    }
  }

  /// Like the other overload, for a caller that only needs to know whether the peer responded.
  ///
  /// @return a future that never fails, and can complete on any thread
  public <ReqT extends MessageLite, RespT extends MessageLite>
      CompletableFuture<Optional<RespT>> call(
          MemberId peer, PeerMethod<ReqT, RespT> method, ReqT request, Duration timeout) {
    CompletableFuture<Optional<RespT>> result = new CompletableFuture<>();
    call(
        peer,
        method,
        request,
        timeout,
        Runnable::run,
        new Callback<>() {
          @Override
          public void onResponse(RespT response) {
            result.complete(Optional.of(response));
          }

          @Override
          public void onFailure(CallFailure failure) {
            result.complete(Optional.empty());
          }
        });
    return result;
  }

  /// Starts serving a method. Until then, requests for it are rejected as unsupported.
  public <ReqT extends MessageLite, RespT extends MessageLite> void register(
      PeerMethod<ReqT, RespT> method, Handler<ReqT, RespT> handler) {
    Invariant.check(
        handlers.putIfAbsent(method.name(), new Registration<>(method, handler)) == null,
        "%s is already registered",
        method.name());
  }

  /// Handles a message from a peer. Called on the event loop of the peer's connection.
  public void onMessage(MemberId from, ByteString message) {
    PeerMessage parsed =
        parse(PeerMessage.parser(), message).orElse(PeerMessage.getDefaultInstance());
    CallbackBatch tasks = new CallbackBatch();
    for (CallResponse response : parsed.getResponsesList()) {
      onResponseReceived(from, response, tasks);
    }
    tasks.dispatch();
    runAndFlush(
        () -> parsed.getRequestsList().forEach(request -> onRequestReceived(from, request)));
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
    switch (response.getResponseCase()) {
      case PAYLOAD -> call.complete(response.getPayload(), tasks);
      case REJECTION -> call.fail(new CallFailure.Rejected(response.getRejection()), tasks);
      case RESPONSE_NOT_SET -> call.fail(new CallFailure.NoResponse(), tasks);
    }
  }

  private void onRequestReceived(MemberId from, CallRequest request) {
    Registration<?, ?> registration = handlers.get(request.getMethod());
    if (inboundCount.incrementAndGet() > limits.maxInbound()) {
      new InboundReply<>(from, request.getRequestId()).reject(RejectionReason.OVERLOADED);
    } else if (registration == null) {
      new InboundReply<>(from, request.getRequestId()).reject(RejectionReason.UNSUPPORTED);
    } else {
      handle(registration, from, request);
    }
  }

  private <ReqT extends MessageLite, RespT extends MessageLite> void handle(
      Registration<ReqT, RespT> registration, MemberId from, CallRequest request) {
    Reply<RespT> reply = new InboundReply<>(from, request.getRequestId());
    parse(registration.method().requestParser(), request.getPayload())
        .ifPresentOrElse(
            parsed -> registration.handler().handle(parsed, replyExecutor, reply),
            () -> reply.reject(RejectionReason.UNSUPPORTED));
  }

  private static <T> Optional<T> parse(Parser<T> parser, ByteString bytes) {
    try {
      return Optional.of(parser.parseFrom(bytes));
    } catch (InvalidProtocolBufferException e) {
      LOG.atWarn().setCause(e).log("failed to parse peer message");
      return Optional.empty();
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
    pending.forEach((requestId, call) -> {
      if (filter.test(call)) {
        fail(requestId, new CallFailure.NoResponse(), tasks);
      }
    });
    tasks.dispatch();
  }

  /// An outbound request awaiting its response. Only the thread that removes it from the pending
  /// map completes it, so it completes exactly once.
  private static final class PendingCall<RespT> {
    final MemberId peer;
    private final Parser<RespT> parser;
    private final long deadlineNanos;
    private final Executor eventLoop;
    private final Callback<RespT> callback;
    private volatile boolean isSent;

    PendingCall(
        MemberId peer,
        Parser<RespT> parser,
        long deadlineNanos,
        Executor eventLoop,
        Callback<RespT> callback) {
      this.peer = peer;
      this.parser = parser;
      this.deadlineNanos = deadlineNanos;
      this.eventLoop = eventLoop;
      this.callback = callback;
    }

    boolean isExpired(long nowNanos) {
      return nowNanos - deadlineNanos >= 0;
    }

    void complete(ByteString payload, CallbackBatch tasks) {
      parse(parser, payload)
          .ifPresentOrElse(
              response -> tasks.add(eventLoop, () -> callback.onResponse(response)),
              () -> fail(new CallFailure.NoResponse(), tasks));
    }

    void fail(CallFailure failure, CallbackBatch tasks) {
      tasks.add(eventLoop, () -> callback.onFailure(failure));
    }
  }

  private final class InboundReply<RespT extends MessageLite> implements Reply<RespT> {
    private final MemberId from;
    private final CallResponse.Builder response;

    InboundReply(MemberId from, long requestId) {
      this.from = from;
      this.response = CallResponse.newBuilder().setRequestId(requestId);
    }

    @Override
    public void respond(RespT result) {
      if (result.getSerializedSize() > MAX_RESPONSE_BYTES) {
        LOG.atWarn().addKeyValue("peer", from).log("response is too large for a peer");
        reject(RejectionReason.UNSPECIFIED);
      } else {
        send(response.setPayload(result.toByteString()));
      }
    }

    @Override
    public void reject(RejectionReason reason) {
      send(response.setRejection(reason));
    }

    private void send(CallResponse.Builder complete) {
      inboundCount.decrementAndGet();
      outgoing.add(from, complete.build());
    }
  }
}
