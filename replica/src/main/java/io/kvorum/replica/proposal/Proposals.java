package io.kvorum.replica.proposal;

import com.google.protobuf.ByteString;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.ProposalRefusal;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.command.CommandTraits.Patience;
import io.kvorum.replica.command.CommandTraits.Priority;
import io.kvorum.replica.command.MembershipRefusal;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The commands of this member that wait for their outcome.
///
/// ```
/// submit --accepted--> HANDED_OVER --applied--> answered (done)
///    |                   |  ^  |--timeout, stop--> failed (unknown)
///    |          no leader|  |leader known, and all members read entries of this length
///    |                   v  |
///    |                  PARKED --timeout, stop--> failed (not done)
///    |--bound reached, too large, stopped--> failed (not done)
/// ```
///
/// A command is proposed again only after a refusal, because then it is certain that no log has it
/// (raft-B4). Commands that may be outdated by then are never proposed again ([Patience]). A
/// callback always runs on its event loop, never inside [#submit].
///
/// Safe for any thread. The thread that removes a command from the map reports its outcome.
public final class Proposals implements AutoCloseable {
  /// The size of etcd's request header, which counts against the size limit of requests. This
  /// server's own header is longer, and it grows over time because it contains a sequence number.
  /// If it counted, the largest request that a client may send would shrink.
  private static final int ETCD_STAMP_BYTES = 12;

  private static final int BOOT_EPOCH_SHIFT = 32;

  /// How long a command waits until all members know it. A new cluster, or one whose last member
  /// was just upgraded, needs some four seconds (spec/operations.md §5.11).
  private static final long UPGRADE_NANOS = 4_500_000_000L;

  private final ProposalId.Proposer self;
  private final ProposalLimits limits;
  private final Log log;
  private final ApplyBacklog backlog;
  private final LongSupplier nanoClock;
  private final LeaderHistory leaders;

  /// The key is the token that the log received with the proposal.
  private final Map<Long, Waiting> waiting = new ConcurrentHashMap<>();

  private final Map<Executor, ProposalBurst> bursts = new ConcurrentHashMap<>(); // by event loop
  private final AtomicLong lastSequence = new AtomicLong();
  private final AtomicLong waitingBytes = new AtomicLong();
  private volatile boolean closed;

  public Proposals(
      ProposalId.Proposer self,
      ProposalLimits limits,
      Log log,
      ApplyBacklog backlog,
      LongSupplier nanoClock) {
    this.self = self;
    this.limits = limits;
    this.log = log;
    this.backlog = backlog;
    this.nanoClock = nanoClock;
    this.leaders = new LeaderHistory(limits.leaderLossWindow(), nanoClock.getAsLong());
  }

  /// The log that receives the proposals.
  @FunctionalInterface
  public interface Log {
    /// Hands a proposal to the log without blocking. If the log refuses it later, it calls
    /// [Proposals#refused] with `token`. Returns `false` if the log's inbox is full; the command is
    /// then certainly not done.
    boolean propose(long token, EntryKind kind, ByteString payload);

    /// Whether the cluster has reached this feature level. Its commands wait until then.
    default boolean hasReached(int level) {
      return true;
    }

    /// Tells the log to process the proposals that it has received. It may wait for this call
    /// before it does so.
    default void wake() {}
  }

  /// Receives the outcome of a proposal, once, on the event loop that the caller named.
  public interface Callback {
    /// The command was applied on this member. Reads on this member see its effect.
    void applied(ApplyResult result);

    /// The command has no result. The failure tells whether it may still take effect.
    void failed(ProposalFailure failure);
  }

  /// Answers a command that was applied. Only one thread gets this object.
  public interface Answer {
    /// Adds the answer to `tasks`.
    void give(ApplyResult result, LoopTasks tasks);
  }

  /// Proposes a validated command on behalf of `requester`. Any thread may call this method. It
  /// does not block.
  public void submit(
      Requester requester, LogCommand.Builder command, Executor loop, Callback callback) {
    long nowNanos = nanoClock.getAsLong();
    CommandTraits traits = CommandTraits.of(command.getCommandCase());
    Priority priority = traits.priority();
    if (closed) {
      refuse(loop, callback, new ProposalFailure.StoppedBefore());
      return;
    }
    if (isOverloaded(priority, nowNanos)) {
      refuse(loop, callback, new ProposalFailure.TooManyRequests());
      return;
    }
    long sequence = lastSequence.incrementAndGet();
    ProposalId id = new ProposalId(self, sequence);
    ByteString payload = CommandCodec.encode(requester, command, id);
    if (isTooLarge(priority, payload, id)) {
      refuse(loop, callback, new ProposalFailure.RequestTooLarge(payload.size()));
      return;
    }
    if (waitingBytes.get() + payload.size()
        > ProposalLimits.bound(limits.waitingBytes(), priority)) {
      refuse(loop, callback, new ProposalFailure.TooManyRequests());
      return;
    }
    EntryKind kind = command.hasMemberChange() ? EntryKind.CONFIGURATION : EntryKind.NORMAL;
    add(tokenOf(sequence), new Waiting(kind, traits, payload, nowNanos, loop, callback));
    bursts.computeIfAbsent(loop, each -> new ProposalBurst(each, log::wake)).add();
  }

  /// Whether [#submit] would reject the command for its size.
  public boolean isTooLarge(Requester requester, LogCommand.Builder command) {
    ProposalId id = new ProposalId(self, lastSequence.get());
    Priority priority = CommandTraits.of(command.getCommandCase()).priority();
    return isTooLarge(priority, CommandCodec.encode(requester, command.clone(), id), id);
  }

  private boolean isTooLarge(Priority priority, ByteString payload, ProposalId id) {
    int countedBytes = payload.size() - CommandCodec.stampBytes(id) + ETCD_STAMP_BYTES;
    return priority == Priority.ORDINARY && countedBytes > limits.requestBytes();
  }

  /// Returns a token that no earlier boot of this member has used. Otherwise a late refusal for a
  /// command of an earlier boot could fail a new command.
  private long tokenOf(long sequence) {
    return (self.bootEpoch() << BOOT_EPOCH_SHIFT) + sequence;
  }

  /// Whether this member still waits for the command's result. If not, no answer needs to be built.
  public boolean isAwaited(ProposalId id) {
    return id.proposer().equals(self) && waiting.containsKey(tokenOf(id.sequence()));
  }

  /// Removes the command from the waiting ones and returns the object that answers it. Returns
  /// nothing if the command was not proposed by this member since its last start, or if it already
  /// has an outcome.
  public Optional<Answer> take(ProposalId id) {
    return id.proposer().equals(self)
        ? Optional.ofNullable(remove(tokenOf(id.sequence())))
        : Optional.empty();
  }

  /// The backlog that the thread `apply` updates. If it grows too large, new commands are refused.
  public ApplyBacklog backlog() {
    return backlog;
  }

  /// The encoded size of all waiting commands.
  public long waitingBytes() {
    return waitingBytes.get();
  }

  /// The number of waiting commands.
  public int waitingCommands() {
    return waiting.size();
  }

  /// The proposal was refused and is in no log. If there is no leader that can accept it yet, or a
  /// membership change is unfinished, the command waits and is proposed again. Otherwise it fails.
  /// Called by the thread `raft`.
  public void refused(long token, ProposalRefusal refusal) {
    switch (refusal) {
      case NO_LEADER, NOT_LEADER, TRANSFERRING, CHANGE_PENDING -> park(token);
      case UNCOMMITTED_LIMIT, TRANSFER_TARGET -> fail(token, new ProposalFailure.TooManyRequests());
      case CHANGE_ILLEGAL ->
          fail(token, new ProposalFailure.ChangeRefused(MembershipRefusal.NOT_ENOUGH_STARTED));
      case STOPPED -> fail(token, new ProposalFailure.StoppedBefore());
    }
  }

  private void park(long token) {
    Waiting early = waiting.get(token);
    if (early == null) {
      return;
    }
    if (early.traits.patience() == Patience.WAITS) {
      early.park();
    } else {
      fail(token, new ProposalFailure.NoLeader());
    }
  }

  /// The proposal is in no log, and proposing it again would not help.
  public void failed(long token, ProposalFailure.NotDone failure) {
    fail(token, failure);
  }

  private void fail(long token, ProposalFailure failure) {
    Waiting refused = remove(token);
    if (refused != null) {
      refused.end();
      LoopTasks tasks = new LoopTasks();
      refused.fail(failure, tasks);
      tasks.dispatch();
    }
  }

  /// The leader has changed. Parked commands are proposed to the new one.
  public void leaderChanged(Optional<MemberId> leader) {
    if (leaders.changedTo(leader, nanoClock.getAsLong())) {
      proposeParked();
    }
  }

  /// Fails the commands that have waited longer than the request timeout, and proposes parked
  /// commands again. Called a few times per second.
  public void tick(long nowNanos) {
    long timeoutNanos = limits.requestTimeout().toNanos();
    LoopTasks tasks = new LoopTasks();
    waiting.forEach(
        (token, command) -> {
          long waitedNanos = nowNanos - command.submittedNanos;
          if (waitedNanos >= timeoutNanos
              || (waitedNanos >= UPGRADE_NANOS && isBeyondMembers(command))) {
            Waiting late = remove(token);
            if (late != null) {
              late.fail(timeoutOf(late), tasks);
            }
          }
        });
    tasks.dispatch();
    if (leaders.hasLeader()) {
      proposeParked();
    }
  }

  /// This member has installed a snapshot instead of applying some entries. The snapshot may
  /// contain the effect of any command that was handed to the log, so all these commands fail as
  /// [ProposalFailure.Overtaken]. Called by the thread `apply`.
  public void overtaken() {
    LoopTasks tasks = new LoopTasks();
    waiting.forEach(
        (token, command) -> {
          Waiting overtaken = command.isParked() ? null : remove(token);
          if (overtaken != null) {
            overtaken.end();
            overtaken.fail(new ProposalFailure.Overtaken(), tasks);
          }
        });
    tasks.dispatch();
  }

  /// Fails all waiting commands, and all commands that are submitted later.
  @Override
  public void close() {
    closed = true;
    LoopTasks tasks = new LoopTasks();
    waiting.forEach((token, proposal) -> stop(token, tasks));
    tasks.dispatch();
  }

  private boolean isOverloaded(Priority priority, long nowNanos) {
    return waiting.size() >= ProposalLimits.bound(limits.waiting(), priority)
        || backlog.bytes() > ProposalLimits.bound(limits.backlogBytes(), priority)
        || backlog.ageNanos(nowNanos)
            > ProposalLimits.bound(limits.backlogAge().toNanos(), priority);
  }

  private void add(long token, Waiting command) {
    waitingBytes.addAndGet(command.payload.size());
    waiting.put(token, command);
    if (isBeyondMembers(command)) {
      park(token);
    } else if (!log.propose(token, command.kind, command.payload)) {
      fail(token, new ProposalFailure.TooManyRequests());
    }
    if (closed) {
      LoopTasks tasks = new LoopTasks();
      stop(token, tasks);
      tasks.dispatch();
    }
  }

  private void proposeParked() {
    waiting.forEach(
        (token, command) -> {
          if (!isBeyondMembers(command)
              && command.leaveParked()
              && !log.propose(token, command.kind, command.payload)) {
            command.park();
          }
        });
    log.wake();
  }

  private void stop(long token, LoopTasks tasks) {
    Waiting stopped = remove(token);
    if (stopped != null) {
      stopped.fail(
          stopped.end() ? new ProposalFailure.StoppedBefore() : new ProposalFailure.StoppedAfter(),
          tasks);
    }
  }

  /// Whether some member does not know the command.
  private boolean isBeyondMembers(Waiting command) {
    return !log.hasReached(command.traits.level());
  }

  private ProposalFailure timeoutOf(Waiting late) {
    if (late.end()) {
      return isBeyondMembers(late)
          ? new ProposalFailure.MembersOutdated()
          : new ProposalFailure.NoLeader();
    }
    return new ProposalFailure.TimedOut(
        leaders.electionAround(late.submittedNanos)
            ? ProposalFailure.Suspicion.LEADER_FAILURE
            : ProposalFailure.Suspicion.NONE);
  }

  private @Nullable Waiting remove(long token) {
    Waiting removed = waiting.remove(token);
    if (removed != null) {
      waitingBytes.addAndGet(-removed.payload.size());
    }
    return removed;
  }

  private static void refuse(Executor loop, Callback callback, ProposalFailure failure) {
    loop.execute(() -> callback.failed(failure));
  }
}
