package io.kvorum.raft.simulation;

import io.kvorum.raft.Entry;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.Set;
import java.util.TreeSet;

/// Checks that replacements remove only silent members, one voter at a time, and that none brings
/// back a former member (raft-I27). It goes by the delivered messages and the applied
/// configurations, not by the policy or the marks in the state.
final class ReplacementChecker {
  private final World world;

  /// When each member last received a message from each other member, or 0.
  private final long[][] receivedMicros = new long[Network.MAX_HOSTS][Network.MAX_HOSTS];

  /// The learners that have taken the place of a voter.
  private final Set<MemberId> standIns = new TreeSet<>();

  private Configuration configuration;
  private long configurationIndex;

  ReplacementChecker(World world) {
    this.world = world;
    this.configuration = world.initialConfiguration();
  }

  /// Whether `member` has replaced a voter and is still a learner.
  boolean isStandIn(MemberId member) {
    return standIns.contains(member);
  }

  /// A snapshot is no sign of life: its transfer can end long after its sender has died.
  void onReceived(Envelope envelope) {
    if (!(envelope.message() instanceof RaftMessage.SnapshotOffer)) {
      receivedMicros[(int) envelope.to().value()][(int) envelope.from().value()] =
          world.nowMicros();
    }
  }

  /// A leader has decided to replace `target`.
  void onAllowed(MemberProcess leader, MemberId target) {
    long silentMicros =
        leader.id().equals(target)
            ? 0
            : world.nowMicros() - receivedMicros[(int) leader.id().value()][(int) target.value()];
    SimulationFailureException.check(
        silentMicros >= world.profile().electionTimeoutMicros(),
        "raft-I27",
        "%s replaces %s, which it heard from %d microseconds ago",
        leader,
        target,
        silentMicros);
  }

  /// Checks a membership change when the first member applies it.
  void onReconfigured(MemberProcess process, Entry entry) {
    if (entry.index() <= configurationIndex) {
      return;
    }
    Configuration before = configuration;
    configuration = process.state().configuration();
    configurationIndex = entry.index();
    ConfigChangeCodec.decodeReplacement(entry.payload())
        .ifPresent(replacement -> check(replacement, before));
    if (standIns.removeIf(configuration::isVoter)) {
      world.coverage().hit(CoveragePoint.REPLACEMENT_PROMOTED);
    }
    standIns.retainAll(configuration.learners());
  }

  private void check(Replacement replacement, Configuration before) {
    if (configuration.equals(before)) {
      world.coverage().hit(CoveragePoint.REPLACEMENT_REJECTED_ON_APPLY);
      return;
    }
    MemberId target = replacement.target();
    SimulationFailureException.check(
        before.members().contains(target),
        "raft-I27",
        "%s returns as %s, but it had left %s",
        target,
        replacement.successor(),
        before);
    SimulationFailureException.check(
        !before.isVoter(target) || standIns.isEmpty(),
        "raft-I27",
        "the voter %s is replaced before %s is promoted",
        target,
        standIns);
    recordCoverage(world.host(target), before);
    if (before.isVoter(target) || standIns.contains(target)) {
      standIns.add(replacement.successor());
    }
  }

  private void recordCoverage(Host target, Configuration before) {
    if (before.isVoter(target.id)) {
      world.coverage().hit(CoveragePoint.VOTER_REPLACED);
    } else if (standIns.contains(target.id)) {
      world.coverage().hit(CoveragePoint.REPLACEMENT_REPLACED);
    } else {
      world.coverage().hit(CoveragePoint.LEARNER_REPLACED);
    }
    if (target.process().isPresent()) {
      world.coverage().hit(CoveragePoint.ISOLATED_MEMBER_REPLACED);
    } else if (target.isLost && target.isCorrupted) {
      world.coverage().hit(CoveragePoint.STALE_MEMBER_REPLACED);
    }
  }
}
