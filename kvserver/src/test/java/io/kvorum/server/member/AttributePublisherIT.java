package io.kvorum.server.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.command.ProposalId.Proposer;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.ProposalLimits;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.EmbeddedMember;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a member that joins a cluster that is not accepting proposals.
class AttributePublisherIT {
  private static final ClusterState EMPTY =
      new ClusterState(Alarms.NONE, Membership.getDefaultInstance(), Optional.empty());

  @TempDir private Path directory;
  private final ManualLoop loop = new ManualLoop();
  private final List<Duration> backoffs = new ArrayList<>();
  private boolean isStopping;
  private AttributePublisher attributePublisher;

  @BeforeEach
  void build() throws IOException {
    EmbeddedMember member = EmbeddedMember.in(directory, "new");
    attributePublisher =
        new AttributePublisher(
            member.config(List.of(member)),
            7,
            new ProposalTracker(
                new Proposer(new MemberId(7), 1),
                ProposalLimits.of(Duration.ofSeconds(1)),
                (_, _, _) -> false,
                new ApplyBacklog(),
                new ManualClock(),
                InstantSource.system()),
            () -> EMPTY,
            this::schedule);
  }

  private void schedule(Runnable task, Duration delay) {
    if (isStopping) {
      throw new RejectedExecutionException();
    }
    backoffs.add(delay);
    loop.execute(task);
  }

  @Test
  void everyAttemptRejected_backoffGrowsUpToMax() {
    var _ = attributePublisher.publish(new TreeMap<>());
    while (backoffs.size() < 9) {
      loop.runNext();
    }

    assertThat(backoffs)
        .extracting(Duration::toMillis)
        .containsExactly(100L, 200L, 400L, 800L, 1_600L, 3_200L, 5_000L, 5_000L, 5_000L);
  }

  @Test
  void memberStops_noFurtherAttempt() {
    CompletableFuture<Void> joined = attributePublisher.publish(new TreeMap<>());
    isStopping = true;

    loop.runAll();

    assertThat(joined).isCompletedExceptionally();
    assertThat(backoffs).hasSize(1);
  }
}
