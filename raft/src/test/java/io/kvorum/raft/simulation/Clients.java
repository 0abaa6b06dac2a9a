package io.kvorum.raft.simulation;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.Input;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.Ready.ReadIndexResult;
import io.kvorum.raft.Ready.RejectedProposal;
import io.kvorum.raft.RoleKind;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/// Issues puts and reads at arbitrary members and checks their outcomes (raft-I18, raft-I19).
final class Clients {
  private static final int HUGE_BYTES = 12_000;

  /// A put: rejected, applied at an index, or unknown.
  private static final class Put {
    final RoleKind roleThen;
    boolean isRejected;
    long appliedIndex;

    Put(MemberProcess process) {
      this.roleThen = process.core.currentRole().role();
    }
  }

  /// A read that waits for its index.
  private record Read(MemberProcess process, long requiredIndex) {}

  private final World world;
  private final RandomGenerator random;
  private final Map<Long, Put> puts = new HashMap<>();
  private final Map<Long, Read> reads = new HashMap<>();
  private long lastToken;

  /// The highest index whose effect a client has observed.
  private long acknowledgedIndex;

  Clients(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  long nextToken() {
    return ++lastToken;
  }

  void sendRandomRequest() {
    List<MemberProcess> running = world.running();
    if (running.isEmpty()) {
      return;
    }
    MemberProcess process = running.get(random.nextInt(running.size()));
    if (random.nextInt(3) == 0) {
      read(process);
    } else {
      put(process);
    }
  }

  /// Proposes a put, and returns its token.
  long put(MemberProcess process) {
    long token = nextToken();
    puts.put(token, new Put(process));
    process.step(new Input.Propose(token, payload(token)));
    return token;
  }

  /// Starts a read and returns its token.
  long read(MemberProcess process) {
    long token = nextToken();
    reads.put(token, new Read(process, acknowledgedIndex));
    process.step(new Input.ReadIndex(token));
    return token;
  }

  private ByteString payload(long token) {
    int padding = random.nextInt(8) == 0 ? random.nextInt(400) : random.nextInt(24);
    if (world.shouldInject(Fault.HUGE_ENTRY, random, 200)) {
      padding = HUGE_BYTES;
    }
    ByteBuffer bytes = ByteBuffer.allocate(KvState.PUT_BYTES + padding);
    bytes.putLong(token).put((byte) random.nextInt(16)).rewind();
    return ByteString.copyFrom(bytes);
  }

  boolean isApplied(long token) {
    Put put = puts.get(token);
    return put != null && put.appliedIndex > 0;
  }

  boolean isRejected(long token) {
    Put put = puts.get(token);
    return put != null && put.isRejected;
  }

  boolean isReadPending(long readToken) {
    return reads.containsKey(readToken);
  }

  /// Records that a member applied a put. Only the first member to apply an entry matters.
  void onApplied(MemberProcess process, Entry entry) {
    acknowledgedIndex = Math.max(acknowledgedIndex, entry.index());
    if (entry.payload().size() < KvState.PUT_BYTES) {
      return;
    }
    Put put = puts.get(KvState.tokenOf(entry.payload()));
    SimulationFailureException.check(
        put != null, "raft-I19", "%s applies %s, which nobody proposed", process, entry);
    if (put == null) {
      return;
    }
    SimulationFailureException.check(
        !put.isRejected, "raft-I19", "%s was refused, %s applies it", entry.id(), process);
    SimulationFailureException.check(
        put.appliedIndex == 0 || put.appliedIndex == entry.index(),
        "raft-I19",
        "the put at %d is there again at %d",
        put.appliedIndex,
        entry.index());
    if (put.appliedIndex == 0 && put.roleThen != RoleKind.LEADER) {
      world.coverage().hit(CoveragePoint.FORWARDED_PROPOSAL_APPLIED);
    }
    put.appliedIndex = entry.index();
  }

  void onRejected(RejectedProposal rejected) {
    Put put = puts.get(rejected.token());
    if (put != null) {
      SimulationFailureException.check(
          put.appliedIndex == 0, "raft-I19", "%s came after the put was applied", rejected);
      put.isRejected = true;
    }
    recordCoverage(rejected.rejection());
  }

  private void recordCoverage(ProposalRejection rejection) {
    switch (rejection) {
      case UNCOMMITTED_LIMIT -> world.coverage().hit(CoveragePoint.UNCOMMITTED_LIMIT_HIT);
      case CONF_CHANGE_PENDING ->
          world.coverage().hit(CoveragePoint.CONF_CHANGE_REJECTED_WHILE_PENDING);
      case INVALID_CONF_CHANGE -> world.coverage().hit(CoveragePoint.INVALID_CONF_CHANGE_REJECTED);
      case TRANSFERRING -> world.coverage().hit(CoveragePoint.REJECTED_DURING_TRANSFER);
      case INVALID_TRANSFER_TARGET -> world.coverage().hit(CoveragePoint.TRANSFER_REJECTED);
      case NO_LEADER, NOT_LEADER, STOPPED -> {}
    }
  }

  void onReadResult(MemberProcess process, ReadIndexResult result) {
    Read read = reads.remove(result.token());
    SimulationFailureException.check(
        read != null && read.process().equals(process),
        "raft-I18",
        "%s reports %s, but has no such read",
        process,
        result);
    if (read == null) {
      return;
    }
    switch (result) {
      case ReadIndexResult.Aborted _ -> world.coverage().hit(CoveragePoint.READ_ABORTED);
      case ReadIndexResult.Confirmed(var token, var index) -> {
        SimulationFailureException.check(
            index >= read.requiredIndex(),
            "raft-I18",
            "read %d at %s may see only %d, but a client knew of %d before",
            token,
            process,
            index,
            read.requiredIndex());
        acknowledgedIndex = Math.max(acknowledgedIndex, index);
        recordReadCoverage(process);
      }
    }
  }

  private void recordReadCoverage(MemberProcess process) {
    boolean isLeader = process.core.currentRole().role() == RoleKind.LEADER;
    if (isLeader) {
      world.checkers().coverageDetector().onReadConfirmed();
    }
    world
        .coverage()
        .hit(
            isLeader
                ? CoveragePoint.READ_CONFIRMED_AT_LEADER
                : CoveragePoint.READ_CONFIRMED_AT_FOLLOWER);
    if (process.state().configuration().isJoint()) {
      world.coverage().hit(CoveragePoint.READ_CONFIRMED_IN_JOINT);
    }
  }
}
