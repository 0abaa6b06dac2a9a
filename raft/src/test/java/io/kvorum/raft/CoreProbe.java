package io.kvorum.raft;

import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/// Exposes core internals to tests in other packages.
public final class CoreProbe {
  private CoreProbe() {}

  /// Creates a core without the usual recovery checks.
  public static RaftCore createUnchecked(
      MemberId self, RaftOptions options, InitialState start, RandomGenerator random) {
    LogView log = new LogView(start.base(), start.termStarts(), start.applied().index() + 1);
    start.unappliedEntries().forEach(log::append);
    return new RaftCore(new MemberState(self, options, start, log), random);
  }

  /// Picks a new random election timeout.
  public static void resetElectionTimeout(RaftCore core) {
    if (core.role() instanceof Role.NonLeader waiting) {
      waiting.timer().randomizeTimeout();
    }
  }

  /// Returns the messages held until storage command `sequence` completes.
  public static List<Envelope> messagesAwaiting(RaftCore core, long sequence) {
    return core.state().heldMessages().waitingFor(sequence);
  }

  /// The entries whose payloads are in memory.
  public static List<Entry> entriesInMemory(RaftCore core) {
    LogView log = core.state().log();
    return log.slice(log.lastEvictedIndex() + 1, log.lastIndex() + 1, Long.MAX_VALUE);
  }

  public static TermAndVote termAndVote(RaftCore core) {
    return core.state().termAndVote();
  }

  public static Configuration configuration(RaftCore core) {
    return core.state().configuration();
  }

  public static long durableIndex(RaftCore core) {
    return core.state().writes().durableIndex();
  }

  public static boolean isInstalling(RaftCore core) {
    return core.state().commits().isInstalling();
  }

  /// Whether the core ignores vote requests because it is the leader or recently heard from one
  /// (raft-E7).
  public static boolean isInLeaderLease(RaftCore core) {
    return core.state().options().election().checkQuorum()
        && switch (core.role()) {
          case Leader _ -> true;
          case Role.NonLeader waiting ->
              waiting.leader().isPresent() && waiting.timer().isWithinElectionTimeout();
        };
  }

  public static EntryId lastEntryId(RaftCore core) {
    return core.state().log().last();
  }

  /// Whether the log contains this entry or has already compacted it.
  public static boolean containsEntry(RaftCore core, EntryId id) {
    LogView log = core.state().log();
    return id.index() < log.base().index() || log.contains(id);
  }

  /// The ID that precedes the first log entry.
  public static EntryId base(RaftCore core) {
    return core.state().log().base();
  }

  /// Every id in the log, in order.
  public static List<EntryId> ids(RaftCore core) {
    LogView log = core.state().log();
    List<EntryId> ids = new ArrayList<>();
    for (long index = log.base().index() + 1; index <= log.lastIndex(); index++) {
      ids.add(log.idAt(index));
    }
    return ids;
  }
}
