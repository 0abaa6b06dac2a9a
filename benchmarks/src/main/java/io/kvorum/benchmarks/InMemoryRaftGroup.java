package io.kvorum.benchmarks;

import com.google.protobuf.ByteString;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.HardState;
import io.kvorum.raft.InitialState;
import io.kvorum.raft.Input;
import io.kvorum.raft.RaftCore;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.Ready;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.LongStream;

/// A single-threaded Raft group with instantaneous storage, network and state machines, which
/// isolates the cost of the Raft cores.
final class InMemoryRaftGroup {
  private static final EntryId BASE = new EntryId(1, 1);

  private final RaftCore[] cores;
  private final Deque<Envelope> network = new ArrayDeque<>();
  private long steps;
  private long lastToken;
  private long entriesSinceCompaction;

  InMemoryRaftGroup(int members) {
    List<MemberId> ids = LongStream.rangeClosed(1, members).mapToObj(MemberId::new).toList();
    Configuration configuration = Configuration.ofVoters(ids);
    cores = new RaftCore[members];
    for (int i = 0; i < members; i++) {
      InitialState initialState =
          new InitialState(
              new HardState(new TermAndVote(1, Optional.empty()), 1),
              BASE,
              List.of(),
              BASE,
              BASE,
              List.of(),
              configuration);
      RaftOptions options =
          RaftOptions.defaults().withRetention(new RaftOptions.Retention(100, 1 << 20));
      cores[i] = new RaftCore(ids.get(i), options, initialState, new SplittableRandom(i));
    }
    for (int i = 0; i < 40 && cores[0].currentRole().leader().isEmpty(); i++) {
      step(0, new Input.Tick());
      runUntilIdle();
    }
  }

  /// Proposes a batch of commands and commits them on every member.
  void commit(int commands, ByteString payload) {
    for (int i = 0; i < commands; i++) {
      step(0, new Input.Propose(++lastToken, payload));
    }
    runUntilIdle();
    entriesSinceCompaction += commands;
    if (entriesSinceCompaction >= 1000) {
      entriesSinceCompaction = 0;
      for (int i = 0; i < cores.length; i++) {
        step(i, new Input.StateDurable(cores[i].appliedIndex()));
      }
      runUntilIdle();
    }
  }

  /// Performs one linearizable read on the leader.
  void read() {
    step(0, new Input.ReadIndex(++lastToken));
    runUntilIdle();
  }

  long commitIndex() {
    return cores[cores.length - 1].commitIndex();
  }

  /// Returns the total number of inputs processed by all members.
  long steps() {
    return steps;
  }

  private void step(int member, Input input) {
    steps++;
    cores[member].step(input);
  }

  private void runUntilIdle() {
    boolean madeProgress;
    do {
      madeProgress = false;
      for (int i = 0; i < cores.length; i++) {
        madeProgress |= drain(i);
      }
      while (!network.isEmpty()) {
        Envelope envelope = network.removeFirst();
        step((int) envelope.to().value() - 1, new Input.Received(envelope));
        madeProgress = true;
      }
    } while (madeProgress);
  }

  private boolean drain(int member) {
    Ready ready = cores[member].drain();
    if (ready.isEmpty()) {
      return false;
    }
    network.addAll(ready.messages());
    if (ready.persist().isPresent()) {
      step(member, new Input.Persisted(ready.persist().get().sequence()));
    }
    if (!ready.committed().isEmpty()) {
      step(member, new Input.Applied(ready.committed().getLast().index()));
    }
    return true;
  }
}
