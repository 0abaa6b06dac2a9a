package io.kvorum.raft.node;

import com.google.protobuf.ByteString;
import io.kvorum.invariant.Invariant;
import io.kvorum.raft.Entry;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.Input;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.PeerProgress;
import io.kvorum.raft.Persist;
import io.kvorum.raft.ProposalRefusal;
import io.kvorum.raft.RaftCore;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.Ready;
import io.kvorum.raft.Ready.ReadVerdict;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.StartRefused;
import io.kvorum.raft.log.LogStore;
import io.kvorum.raft.log.LogWriter;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.Inbox.Wake;
import io.kvorum.raft.snapshot.SnapshotSender;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Runs Raft for one member: the thread `raft` around a [RaftCore].
///
/// The thread takes all inputs from its inbox at once, passes them to the core, and carries out
/// what the core returns. Everything that was taken together is written with one storage command.
/// While the disk is busy, the next inputs collect, so batches grow with the load (raft-R11). The
/// thread waits only for its inbox and the next tick, never for the disk or the applier.
///
/// Any thread may call these methods, also before [#start]. Inputs that arrive before the start
/// wait for the thread, and the status names no leader until then.
public final class RaftNode implements Leadership, SnapshotSender.Reports, AutoCloseable {
  /// Unlimited here, because `RaftOptions.Limits` bounds what the core writes at one time.
  private static final LogWriter.Limits CORE_BOUNDS_WRITES =
      new LogWriter.Limits(Long.MAX_VALUE, Long.MAX_VALUE);

  private final RaftNodeOptions options;
  private final RaftCore core;
  private final LogStore log;
  private final LongSupplier nanoClock;
  private final Inbox inbox;
  private volatile boolean isClosing;
  private volatile RaftStatus status;
  private volatile Map<MemberId, PeerProgress> progress = Map.of(); // never changed, only replaced
  private volatile long diskLatencyTicks;
  private volatile @Nullable Loop loop; // since the start

  /// Creates a node that does nothing before [#start]. It need not be closed if it was never
  /// started.
  ///
  /// @param recovered what opening `log` has found
  /// @param random draws election timeouts
  /// @throws StartRefused if log and state contradict each other
  public RaftNode(
      RaftNodeOptions options,
      LogStore log,
      RecoveredLog recovered,
      AppliedState applied,
      LongSupplier nanoClock,
      RandomGenerator random) {
    this.options = options;
    this.log = log;
    this.nanoClock = nanoClock;
    this.core =
        new RaftCore(
            options.self(), options.core(), Recovered.startState(log, recovered, applied), random);
    this.inbox = new Inbox(options.inboxEntries(), options.inboxBytes());
    this.status = statusNow(core.roleNow());
  }

  /// Starts the thread `raft`. May be called once. The node owns its log from here on, and closes
  /// it.
  ///
  /// @param listener may be called before this returns
  /// @param peers where messages go
  public void start(RaftListener listener, RaftPeers peers) {
    Invariant.check(loop == null, "the thread raft was started before");
    Loop started = new Loop(listener, peers);
    loop = started;
    started.thread.start();
  }

  /// Proposes a command. If the listener gets a refusal for `token`, the command is in no log.
  /// Otherwise the listener may get its committed entry later, or it never learns the outcome
  /// (raft-B4).
  ///
  /// @return false if the inbox is full or closed: the command is in no log
  public boolean propose(long token, ByteString payload) {
    return !isClosing && inbox.offer(new Input.Propose(token, payload), payload.size(), Wake.NOW);
  }

  /// Like [#propose], but does not wake the thread `raft`, which takes the command after [#wake] or
  /// at its next tick. Waking the thread costs the caller as much as the proposal itself.
  public boolean proposeQuietly(long token, ByteString payload) {
    return !isClosing && inbox.offer(new Input.Propose(token, payload), payload.size(), Wake.LATER);
  }

  /// Wakes the thread `raft`, so that it takes the commands of [#proposeQuietly].
  public void wake() {
    inbox.wakeIfAsleep();
  }

  /// Asks for the index that this member must have applied before it may answer a linearizable read
  /// that starts now. The listener gets one answer for `token`.
  ///
  /// @return false if the inbox is full or closed; no verdict follows
  public boolean readIndex(long token) {
    return !isClosing && inbox.offer(new Input.ReadIndex(token), 0, Wake.NOW);
  }

  @Override
  public boolean proposeChange(long token, ConfigChange change, ByteString payload) {
    return !isClosing
        && inbox.offer(new Input.ProposeChange(token, change, payload), payload.size(), Wake.NOW);
  }

  @Override
  public boolean transferLeadership(long token, MemberId target) {
    return !isClosing && inbox.offer(new Input.TransferLeadership(token, target), 0, Wake.NOW);
  }

  /// Takes a message that another member has sent.
  ///
  /// @return false if too much waits already: the message is lost
  public boolean receive(Envelope envelope) {
    return !isClosing
        && inbox.offer(new Input.Received(envelope), payloadBytes(envelope), Wake.NOW);
  }

  private static int payloadBytes(Envelope envelope) {
    if (envelope.message()
        instanceof RaftMessage.AppendEntries(var previous, var entries, var commitIndex)) {
      return Math.toIntExact(entries.stream().mapToLong(Entry::payloadBytes).sum());
    }
    return envelope.message() instanceof RaftMessage.ForwardedProposal(var token, var payload)
        ? payload.size()
        : 0;
  }

  /// Reports that the connection to `peer` has failed. Messages that were sent to it may be lost.
  public void unreachable(MemberId peer) {
    inbox.put(new Input.PeerUnreachable(peer));
  }

  /// Reports that the process of `peer` seems to have ended, because it refuses connections.
  public void gone(MemberId peer) {
    inbox.put(new Input.PeerGone(peer));
  }

  /// Reports that there is a connection to `peer` again.
  public void reached(MemberId peer) {
    inbox.put(new Input.PeerReached(peer));
  }

  /// Reports that the configuration entry at `index` was applied or refused, and that
  /// `configuration` is in force. The applier calls this before [#applied] reaches that index
  /// (raft-M2).
  public void configurationApplied(long index, Configuration configuration) {
    inbox.put(new Input.ConfigurationApplied(index, configuration));
  }

  /// Reports that the applier has applied every entry up to `index`.
  public void applied(long index) {
    inbox.put(new Input.Applied(index));
  }

  /// Reports that the files of the state machine contain every entry up to `index`. The log may
  /// then drop these entries, except for the last ones, which it keeps for slow followers.
  public void stateDurable(long index) {
    inbox.put(new Input.StateDurable(index));
  }

  /// Reports that a write to the state store is blocked, until [#stateStoreResumed] (raft-H1).
  public void stateStoreBlocked() {
    inbox.put(new Input.StateStoreBlocked());
  }

  public void stateStoreResumed() {
    inbox.put(new Input.StateStoreResumed());
  }

  /// How long this member waits for its disk, as of the last tick (raft-H1). Time in which the
  /// whole process was paused does not count.
  public Duration diskLatency() {
    return options.tick().multipliedBy(diskLatencyTicks);
  }

  @Override
  public void snapshotReady(MemberId peer, long term, SnapshotMarker marker) {
    inbox.put(new Input.SnapshotReady(peer, term, marker));
  }

  @Override
  public void snapshotSent(MemberId peer, long index, Delivery delivery) {
    inbox.put(new Input.SnapshotSent(peer, index, delivery));
  }

  @Override
  public RaftStatus status() {
    return status;
  }

  @Override
  public Map<MemberId, Long> matchedIndexes() {
    Map<MemberId, Long> matched = new TreeMap<>();
    progress.forEach((member, known) -> matched.put(member, known.matchIndex()));
    return matched;
  }

  @Override
  public boolean isDiskStalled(MemberId member) {
    PeerProgress known = progress.get(member);
    return known != null && known.isDiskStalled();
  }

  /// Stops the node in order. It accepts no more requests, makes everything that it has accepted
  /// durable, aborts the reads that wait, and closes the log. The listener has received all entries
  /// that were committed by then. A proposal without an outcome may or may not be in the log.
  @Override
  public void close() {
    isClosing = true;
    Loop started = loop;
    if (started != null) {
      started.close();
    }
  }

  /// Stops the thread `raft` at once, because the member can no longer rely on its own state. The
  /// node sends, writes and reports nothing more. Any thread may call this, and it returns at once.
  /// The node must still be closed.
  public void halt() {
    isClosing = true;
    Loop started = loop;
    if (started != null) {
      started.halt();
    }
  }

  private RaftStatus statusNow(Ready.RoleChange role) {
    return new RaftStatus(
        options.self(),
        role.role(),
        role.term(),
        role.leader(),
        core.commitIndex(),
        core.lastIndex(),
        core.appliedIndex());
  }

  private static RaftStatus withoutLeader(RaftStatus last) {
    return new RaftStatus(
        last.self(),
        RoleKind.FOLLOWER,
        last.term(),
        Optional.empty(),
        last.commitIndex(),
        last.lastIndex(),
        last.appliedIndex());
  }

  /// The work of the thread `raft`, with everything that it owns, including the core.
  private final class Loop implements LogWriter.Listener {
    final Thread thread = Thread.ofPlatform().name("raft").unstarted(this::run);
    private final RaftListener listener;
    private final RaftPeers peers;
    private final LogWriter writer;
    private final LogReads reads;
    private final AtomicBoolean isFailed = new AtomicBoolean();
    private long nextTickNanos;

    Loop(RaftListener listener, RaftPeers peers) {
      this.listener = listener;
      this.peers = peers;
      this.writer = LogWriter.start(log, CORE_BOUNDS_WRITES, this);
      this.reads =
          new LogReads(
              log, (read, entries) -> inbox.put(new Input.LogReadDone(read, entries)), this::fail);
    }

    void close() {
      Invariant.check(
          !Thread.currentThread().equals(thread), "the thread raft cannot wait for itself");
      inbox.wake();
      joinUninterrupted();
      reads.close();
      writer.close();
    }

    void halt() {
      isFailed.set(true);
      inbox.wake();
    }

    private void joinUninterrupted() {
      boolean wasInterrupted = false;
      while (thread.isAlive()) {
        try {
          thread.join();
        } catch (InterruptedException e) {
          wasInterrupted = true;
        }
      }
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }

    private void run() {
      try {
        inbox.attach();
        nextTickNanos = nanoClock.getAsLong() + options.tick().toNanos();
        carryOut();
        while (!isClosing && !isFailed.get()) {
          inbox.await(nextTickNanos - nanoClock.getAsLong());
          inbox.drain(core::step);
          tickIfDue();
          carryOut();
        }
        inbox.drain(core::step); // what was accepted before the closing began
        carryOut();
        while (!core.isStorageIdle() && !isFailed.get()) {
          inbox.await(options.tick().toNanos());
          inbox.drain(core::step);
          carryOut();
        }
        core.step(new Input.Stop());
        carryOut();
      } catch (Throwable broken) {
        fail(broken);
      }
      if (isFailed.get()) {
        status = withoutLeader(status);
      }
    }

    /// A pause of any length counts as one tick. Inputs that arrived during the pause are processed
    /// first, and a burst of ticks would only start elections.
    private void tickIfDue() {
      long now = nanoClock.getAsLong();
      long delayNanos = now - nextTickNanos;
      if (delayNanos >= 0) {
        core.step(new Input.Tick());
        progress = core.progress();
        diskLatencyTicks = core.diskLatencyTicks();
        nextTickNanos = now + options.tick().toNanos();
        if (delayNanos > options.tick().toNanos() && status.role() == RoleKind.LEADER) {
          listener.heartbeatDelayed(delayNanos);
        }
      }
    }

    private void carryOut() {
      for (Ready ready = core.drain(); !ready.isEmpty(); ready = core.drain()) {
        if (isFailed.get()) {
          return;
        }
        publish(ready);
        ready.messages().forEach(this::send); // does not wait for the disk: see Ready
        ready.persist().ifPresent(this::write);
        ready.install().ifPresent(listener::install);
        ready.snapshotsWanted().forEach(listener::snapshotWanted);
        ready.logReads().forEach(reads::start);
        if (!ready.committed().isEmpty()) {
          listener.committed(ready.committed());
        }
        for (ReadVerdict verdict : ready.reads()) {
          switch (verdict) {
            case ReadVerdict.Confirmed(var token, var index) ->
                listener.readIndexReady(token, index);
            case ReadVerdict.Aborted(var token) -> listener.readIndexAborted(token);
          }
        }
        for (Ready.RefusedProposal refused : ready.refusals()) {
          listener.proposalRefused(refused.token(), refused.refusal());
        }
        ready.dropLogTo().ifPresent(writer::dropPrefix);
      }
    }

    /// The listener sends the offer of a snapshot, because the offer must follow the files on the
    /// same connection. A proposal that could not be forwarded is in no log, so it is refused at
    /// once, and its proposer does not wait for a timeout.
    private void send(Envelope envelope) {
      if (envelope.message() instanceof RaftMessage.SnapshotOffer) {
        listener.snapshotOffered(envelope);
      } else if (!peers.send(envelope)
          && envelope.message() instanceof RaftMessage.ForwardedProposal(var token, var payload)) {
        listener.proposalRefused(token, ProposalRefusal.NO_LEADER);
      }
    }

    /// Publishes the status first, because everything that is handed out afterwards relies on it.
    private void publish(Ready ready) {
      RaftStatus next = statusNow(core.roleNow());
      if (!next.equals(status)) {
        status = next;
      }
      if (ready.roleChange().isPresent()) {
        listener.statusChanged(next);
      }
    }

    private void write(Persist command) {
      Invariant.check(writer.offer(command), "the log refuses command %d", command.sequence());
    }

    @Override
    public void persisted(long lastSequence) {
      inbox.put(new Input.Persisted(lastSequence));
    }

    @Override
    public void failed(Throwable cause) {
      fail(cause);
    }

    private void fail(Throwable cause) {
      if (isFailed.compareAndSet(false, true)) {
        listener.failed(cause);
        inbox.wake();
      }
    }
  }
}
