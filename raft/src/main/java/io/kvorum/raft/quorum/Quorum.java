package io.kvorum.raft.quorum;

import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/// Defines which voters must agree: a simple majority or, in a joint configuration, majorities of
/// both the incoming and outgoing voters.
public sealed interface Quorum {
  /// Returns the highest value that a quorum of voters has reached or exceeded, or 0 if there are
  /// no voters.
  long quorumValue(ToLongFunction<MemberId> value);

  /// Returns the result of an election, given each voter's response so far.
  VoteResult voteResult(Function<MemberId, VoteTally.Response> responses);

  /// Whether the members matching `isPresent` form a quorum.
  boolean hasQuorum(Predicate<MemberId> isPresent);

  static Quorum of(Configuration configuration) {
    Majority voters = Majority.of(configuration.voters());
    return configuration.isJoint()
        ? new Joint(voters, Majority.of(configuration.outgoing()))
        : voters;
  }

  /// More than half of a set of voters. An empty set has no majority.
  record Majority(List<MemberId> voters) implements Quorum {
    public Majority {
      voters = List.copyOf(voters);
    }

    static Majority of(Collection<MemberId> voters) {
      return new Majority(List.copyOf(voters));
    }

    private int quorumSize() {
      return voters.size() / 2 + 1;
    }

    @Override
    public long quorumValue(ToLongFunction<MemberId> value) {
      if (voters.isEmpty()) {
        return 0;
      }
      if (voters.size() == 1) {
        return value.applyAsLong(voters.getFirst());
      }
      long[] values = new long[voters.size()];
      for (int i = 0; i < values.length; i++) {
        values[i] = value.applyAsLong(voters.get(i));
      }
      Arrays.sort(values);
      return values[values.length - quorumSize()];
    }

    @Override
    public VoteResult voteResult(Function<MemberId, VoteTally.Response> responses) {
      int granted = 0;
      int missing = 0;
      for (MemberId voter : voters) {
        switch (responses.apply(voter)) {
          case GRANTED -> granted++;
          case MISSING -> missing++;
          case REJECTED -> {}
        }
      }
      if (granted >= quorumSize()) {
        return VoteResult.WON;
      }
      return granted + missing >= quorumSize() ? VoteResult.PENDING : VoteResult.LOST;
    }

    @Override
    public boolean hasQuorum(Predicate<MemberId> isPresent) {
      int present = 0;
      for (MemberId voter : voters) {
        if (isPresent.test(voter)) {
          present++;
        }
      }
      return present >= quorumSize();
    }
  }

  /// Requires majorities of both the incoming and outgoing voters.
  record Joint(Majority incoming, Majority outgoing) implements Quorum {
    @Override
    public long quorumValue(ToLongFunction<MemberId> value) {
      return Math.min(incoming.quorumValue(value), outgoing.quorumValue(value));
    }

    @Override
    public VoteResult voteResult(Function<MemberId, VoteTally.Response> responses) {
      VoteResult first = incoming.voteResult(responses);
      VoteResult second = outgoing.voteResult(responses);
      if (first == VoteResult.LOST || second == VoteResult.LOST) {
        return VoteResult.LOST;
      }
      return first == second ? first : VoteResult.PENDING;
    }

    @Override
    public boolean hasQuorum(Predicate<MemberId> isPresent) {
      return incoming.hasQuorum(isPresent) && outgoing.hasQuorum(isPresent);
    }
  }
}
