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

/// Exchanges questions and answers between the servers of two members, in notes that the peer
/// transport carries.
///
/// ```
/// ask --flush--> sent --answer--> answered | refused
///  |      |        |--timeout, connection lost--> no answer (the peer may have acted)
///  |      |--dropped--> not sent (nothing happened)
///  |--bound reached, stopped--> not sent
/// ```
///
/// Questions that are asked in one turn of an event loop are sent together, since a client renews
/// all its leases at once. No token is used twice, not even after a restart, and only the member
/// that was asked can answer. So a late answer is never taken for the answer to another question.
///
/// Safe for any thread. Callbacks never run under a lock.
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

  /// @param firstToken the first token; it must be above every token of earlier boots
  public PeerCalls(long firstToken, Transport transport, Limits limits, LongSupplier nanoClock) {
    this.nextToken = new AtomicLong(firstToken);
    this.transport = transport;
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  /// Sends notes to other members. A note arrives at most once, and sending never blocks.
  public interface Transport {
    /// Returns false if the note was dropped. True does not promise that it arrives.
    boolean send(MemberId to, ByteString note);
  }

  /// Limits the number of questions that may wait.
  ///
  /// @param openCalls questions of this member that may wait for an answer; further ones are not
  ///   sent
  /// @param heldQuestions questions of other members that may wait for an answer here; further ones
  ///   are refused
  public record Limits(int openCalls, int heldQuestions) {
    /// As many questions as lease requests of clients may wait. They take some 10 MB.
    public static final Limits STANDARD = new Limits(64 << 10, 64 << 10);

    public Limits {
      if (openCalls < 1 || heldQuestions < 1) {
        throw new IllegalArgumentException("no call could ever be made");
      }
    }
  }

  /// Receives the outcome of a question exactly once, on the event loop that was passed with it.
  public interface Callback<A extends PeerAnswer> {
    void answered(A answer);

    void failed(CallFailure failure);
  }

  /// Asks another member, and returns without waiting for the answer.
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

  /// Processes a note from a peer. The event loop of the peer's connection calls it.
  ///
  /// @param handler answers the questions in the note
  public void noted(MemberId from, ByteString note, PeerHandler handler) {
    Note parsed;
    try {
      parsed = Note.parseFrom(note);
    } catch (InvalidProtocolBufferException e) {
      LOG.atWarn().addKeyValue("peer", from).setCause(e).log("cannot read a note from a peer");
      return;
    }
    LoopTasks tasks = new LoopTasks();
    for (Answer answer : parsed.getAnswersList()) {
      take(from, answer, tasks);
    }
    tasks.dispatch();
    runAndFlush(() -> parsed.getQuestionsList().forEach(question -> hold(from, question, handler)));
  }

  /// Fails the questions that were sent to this peer, because they or their answers may be lost.
  /// Called when one of its connections has ended or it was reported unreachable.
  public void connectionLost(MemberId peer) {
    failAll(call -> call.isSent && call.peer.equals(peer));
  }

  /// Fails the calls that have timed out, and sends what still waits. Called a few times per
  /// second.
  public void tick(long nowNanos) {
    failAll(call -> call.isOverdue(nowNanos));
    flush();
  }

  /// Fails all questions of this member that wait, and every later one. Questions from other
  /// members are still answered until the transport closes.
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

  /// A question of this member that waits for its answer. Only the thread that removes it from the
  /// open calls may complete it, so it is completed once.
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

  /// A question from another member: who asked it, and under which token.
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
