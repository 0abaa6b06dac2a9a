package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.cluster.ArrivalContest.Contestant;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.Keys;
import io.kvorum.benchmarks.load.Values;
import io.kvorum.e2e.ServerKind;
import java.io.IOException;
import java.util.List;

/// Measures how long a member that was down takes to catch up, from its restart until it serves
/// reads at the leader's revision. Compares Kvorum with default settings, Kvorum with a log that is
/// kept completely, and etcd, by turns. Before each round, all members get back the same data
/// directories.
public final class CatchUp {
  private static final Keys KEYS = Keys.of(100_000);
  private static final Values VALUES = new Values(256);

  private CatchUp() {}

  /// Runs the benchmark. Prints every result at once, and appends all of them to the results file.
  ///
  /// @param arguments the number of missed revisions in thousands, and the number of rounds
  public static void main(String[] arguments) throws Exception {
    ArrivalContest contest = new ArrivalContest("catchup", arguments);
    int missed = contest.many();
    contest.add("Kvorum", ServerKind.KVORUM, List.of());
    contest.add(
        "Kvorum, whole log",
        ServerKind.KVORUM,
        List.of("--snapshot-catchup-entries=" + 2 * missed));
    contest.add("etcd", ServerKind.ETCD, List.of());
    contest.run(
        "A member that missed %,d revisions, values of 256 B under %,d keys of 40 B."
            .formatted(missed, KEYS.count()),
        contestant -> fill(contestant, missed),
        CatchUp::measure);
  }

  /// Stops the last member, and then writes the revisions that it misses.
  private static void fill(Contestant contestant, int missed)
      throws IOException, InterruptedException {
    MemberGroup group = contestant.group();
    group.start(group.members());
    new BulkWriter(contestant.name() + ", before", group.leader().endpoint(), VALUES)
        .write(KEYS, 1000, 1);
    group.members().getLast().stop();
    awaitLeader(group);
    new BulkWriter(contestant.name(), group.leader().endpoint(), VALUES).write(KEYS, missed, 1);
    group.stop();
    group.save();
  }

  /// Waits until there is a leader, because the stopped member may have been the leader.
  private static void awaitLeader(MemberGroup group) throws IOException {
    for (GroupMember member : group.members()) {
      if (member.isRunning()) {
        member.awaitHealthy();
      }
    }
  }

  private static Arrival measure(Contestant contestant) throws IOException, InterruptedException {
    MemberGroup group = contestant.group();
    group.restore();
    GroupMember joiner = group.members().getLast();
    group.start(group.members().subList(0, 2));
    Arrival arrival = Arrival.measure(group.leader(), joiner, () -> group.startOnly(joiner));
    group.stop();
    return arrival;
  }
}
