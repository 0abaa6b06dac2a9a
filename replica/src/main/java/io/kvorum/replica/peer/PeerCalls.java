package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.CallFailure.Refusal;
import io.kvorum.replica.proposal.LoopTasks;
import io.kvorum.replica.proto.peer.Answer;
import io.kvorum.replica.proto.peer.Note;
import io.kvorum.replica.proto.peer.Question;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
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
/// leases together. Tokens are never reused, even across restarts, and a response is accepted only
/// from the member the request was sent to, so a late response cannot be matched to the wrong
/// request.
///
/// Thread-safe. Callbacks are never invoked while holding a lock.
public final class PeerCalls implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerCalls.class);

  private final Transport transport;
  private final Limits limits;
  private final LongSupplier nanoClock;
  private final AtomicLong nextToken;
  private final Map<Long, OpenCall<?>> open = new ConcurrentHashMap<>();
  private final AtomicInteger held = new AtomicInteger();
  private final OutgoingNotes outgoing = new OutgoingNotes();
  private final AtomicBoolean isFlushScheduled = new AtomicBoolean();
  private final Executor replies = this::runAndFlush;
  private volatile boolean isClosed;

  /// @param firstToken must be greater than every token used before the last restart
  public PeerCalls(long firstToken, Transport transport, Limits limits, LongSupplier nanoClock) {
    this.nextToken = new AtomicLong(firstToken);
    this.transport = transport;
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  /// Sends messages to other members, without blocking and with at-most-once delivery.
  public interface Transport {
    /// Returns false if the message was dropped. A true result does not guarantee delivery.
    boolean send(MemberId to, ByteString note);
  }

  /// Limits on in-flight requests.
  ///
  /// @param openCalls the maximum number of outbound requests; excess ones are not sent
  /// @param heldQuestions the maximum number of inbound requests; excess ones are rejected
  public record Limits(int openCalls, int heldQuestions) {
    /// Matches the limit on pending client lease requests. Uses about 10 MB when full.
    public static final Limits STANDARD = new Limits(64 << 10, 64 << 10);

    public Limits {
      if (openCalls < 1 || heldQuestions < 1) {
        throw new IllegalArgumentException("limits must be positive");
      }
    }
  }

  /// Receives the outcome of a request exactly once, on the event loop passed with the request.
  public interface Callback<A extends PeerAnswer> {
    void answered(A answer);

    void failed(CallFailure failure);
  }

  /// Sends a request to another member asynchronously.
  public <A extends PeerAnswer> void ask(
      MemberId peer,
      PeerQuestion<A> question,
      Duration timeout,
      Executor loop,
      Callback<A> callback) {
    long deadlineNanos = nanoClock.getAsLong() + timeout.toNanos();
    OpenCall<A> call = new OpenCall<>(peer, question, deadlineNanos, loop, callback);
    if (isClosed || open.size() >= limits.openCalls()) {
      loop.execute(() -> callback.failed(new CallFailure.NotSent()));
      return;
    }
    long token = nextToken.getAndIncrement();
    open.put(token, call);
    outgoing.add(peer, CallCodec.question(token, question));
    if (isFlushScheduled.compareAndSet(false, true)) {
      loop.execute(this::flush);
    }
    if (isClosed) {
      failAll(any -> true);
    }
  }

  /// Handles a message from a peer. Called on the event loop of the peer's connection.
  ///
  /// @param handler serves the requests in the message
  public void noted(MemberId from, ByteString note, PeerHandler handler) {
    Note parsed;
    try {
      parsed = Note.parseFrom(note);
    } catch (InvalidProtocolBufferException e) {
      LOG.atWarn().addKeyValue("peer", from).setCause(e).log("failed to parse peer message");
      return;
    }
    LoopTasks tasks = new LoopTasks();
    for (Answer answer : parsed.getAnswersList()) {
      take(from, answer, tasks);
    }
    tasks.dispatch();
    runAndFlush(() -> parsed.getQuestionsList().forEach(question -> hold(from, question, handler)));
  }

  /// Fails the requests already sent to this peer, since they or their responses may have been
  /// lost. Called when a connection to the peer closes or the peer is reported unreachable.
  public void connectionLost(MemberId peer) {
    failAll(call -> call.isSent && call.peer.equals(peer));
  }

  /// Fails timed-out calls and flushes buffered messages. Called a few times per second.
  public void tick(long nowNanos) {
    failAll(call -> call.isOverdue(nowNanos));
    flush();
  }

  /// Fails all pending and future outbound requests. Inbound requests are served until the
  /// transport closes.
  @Override
  public void close() {
    isClosed = true;
    failAll(any -> true);
  }

  private void take(MemberId from, Answer answer, LoopTasks tasks) {
    OpenCall<?> call = open.get(answer.getToken());
    if (call == null || !call.peer.equals(from) || !open.remove(answer.getToken(), call)) {
      return;
    }
    CallCodec.read(answer)
        .ifPresentOrElse(
            given -> call.answer(given, tasks), () -> call.fail(CallCodec.failure(answer), tasks));
  }

  private void hold(MemberId from, Question wire, PeerHandler handler) {
    Optional<PeerQuestion<?>> question = CallCodec.read(wire);
    if (question.isEmpty()) {
      outgoing.add(from, CallCodec.refusal(wire.getToken(), Refusal.UNSUPPORTED));
    } else if (held.incrementAndGet() > limits.heldQuestions()) {
      held.decrementAndGet();
      outgoing.add(from, CallCodec.refusal(wire.getToken(), Refusal.OVERLOADED));
    } else {
      handle(question.get(), new Held(from, wire.getToken()), handler);
    }
  }

  private void handle(PeerQuestion<?> question, Held asked, PeerHandler handler) {
    switch (question) {
      case PeerQuestion.KeepAlive(var lease) ->
          handler.keepAlive(lease, replies, new HeldReply<>(asked));
      case PeerQuestion.TimeToLive(var lease) ->
          handler.timeToLive(lease, replies, new HeldReply<>(asked));
      case PeerQuestion.Change(var command) ->
          handler.change(command, replies, new HeldReply<>(asked));
      case PeerQuestion.Hash(var revision) ->
          handler.hash(revision, replies, new HeldReply<>(asked));
      case PeerQuestion.Version() -> handler.version(replies, new HeldReply<>(asked));
    }
  }

  private void runAndFlush(Runnable task) {
    task.run();
    flush();
  }

  private void flush() {
    isFlushScheduled.set(false);
    for (OutgoingNotes.Addressed next : outgoing.take()) {
      boolean isSent = transport.send(next.to(), next.note().toByteString());
      LoopTasks tasks = new LoopTasks();
      for (Question question : next.note().getQuestionsList()) {
        if (isSent) {
          sent(question.getToken());
        } else {
          fail(question.getToken(), new CallFailure.NotSent(), tasks);
        }
      }
      tasks.dispatch();
    }
  }

  private void sent(long token) {
    OpenCall<?> call = open.get(token);
    if (call != null) {
      call.isSent = true;
    }
  }

  private void fail(long token, CallFailure failure, LoopTasks tasks) {
    OpenCall<?> call = open.remove(token);
    if (call != null) {
      call.fail(failure, tasks);
    }
  }

  private void failAll(Predicate<OpenCall<?>> which) {
    LoopTasks tasks = new LoopTasks();
    open.forEach(
        (token, call) -> {
          if (which.test(call)) {
            fail(token, new CallFailure.NoAnswer(), tasks);
          }
        });
    tasks.dispatch();
  }

  /// An outbound request awaiting its response. Only the thread that removes it from the pending
  /// map completes it, so it completes exactly once.
  private static final class OpenCall<A extends PeerAnswer> {
    final MemberId peer;
    private final PeerQuestion<A> question;
    private final long deadlineNanos;
    private final Executor loop;
    private final Callback<A> callback;
    private volatile boolean isSent;

    OpenCall(
        MemberId peer,
        PeerQuestion<A> question,
        long deadlineNanos,
        Executor loop,
        Callback<A> callback) {
      this.peer = peer;
      this.question = question;
      this.deadlineNanos = deadlineNanos;
      this.loop = loop;
      this.callback = callback;
    }

    boolean isOverdue(long nowNanos) {
      return nowNanos - deadlineNanos >= 0;
    }

    void answer(PeerAnswer answer, LoopTasks tasks) {
      if (question.answerType().isInstance(answer)) {
        A fitting = question.answerType().cast(answer);
        tasks.add(loop, () -> callback.answered(fitting));
      } else {
        fail(new CallFailure.NoAnswer(), tasks);
      }
    }

    void fail(CallFailure failure, LoopTasks tasks) {
      tasks.add(loop, () -> callback.failed(failure));
    }
  }

  /// The sender and token of an inbound request.
  private record Held(MemberId from, long token) {}

  private final class HeldReply<A extends PeerAnswer> implements PeerHandler.Reply<A> {
    private final Held asked;

    HeldReply(Held asked) {
      this.asked = asked;
    }

    @Override
    public void answer(A answer) {
      held.decrementAndGet();
      outgoing.add(asked.from(), CallCodec.answer(asked.token(), answer));
    }

    @Override
    public void refuse(Refusal why) {
      held.decrementAndGet();
      outgoing.add(asked.from(), CallCodec.refusal(asked.token(), why));
    }
  }
}
