package io.kvorum.server.member;

import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.membership.MemberIds;
import io.kvorum.replica.proposal.ProposalException;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.ClusterVersion;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberAttributes;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.SettingEntries;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/// Publishes a member's name, client URLs, and settings to the cluster, retrying until it succeeds.
/// Once the member has applied its own attributes, it has also applied everything committed before
/// it started. It must not serve clients before then, or they could see revisions go backward.
///
/// A rejected proposal usually means that the cluster is overloaded, so retries use exponential
/// backoff.
public final class AttributePublisher {

  private static final Duration INITIAL_BACKOFF = Duration.ofMillis(100);
  private static final Duration MAX_BACKOFF = Duration.ofSeconds(5);

  private final MemberConfig config;
  private final long memberId;
  private final ProposalTracker proposalTracker;
  private final Supplier<ClusterState> cluster;
  private final Timer timer;
  private final CompletableFuture<Void> published = new CompletableFuture<>();
  private Duration backoff =
      INITIAL_BACKOFF; // written only by the callback of the single in-flight attempt

  public AttributePublisher(
      MemberConfig config,
      long memberId,
      ProposalTracker proposalTracker,
      Supplier<ClusterState> cluster,
      Timer timer) {
    this.config = config;
    this.memberId = memberId;
    this.proposalTracker = proposalTracker;
    this.cluster = cluster;
    this.timer = timer;
  }

  /// Runs delayed tasks on a dedicated thread.
  public interface Timer {
    /// Runs `task` after `delay`.
    ///
    /// @throws RejectedExecutionException if the member is stopping
    void schedule(Runnable task, Duration delay);
  }

  /// Starts publishing the member's attributes.
  ///
  /// @param settings the member's [SettingEntries]
  /// @return a future that completes once this member has applied its attributes, or fails with
  ///   [StartupException] if the member stops first
  public CompletableFuture<Void> publish(NavigableMap<String, String> settings) {
    MemberAttributes.Builder attributes = MemberAttributes.newBuilder();
    SettingEntries.adaptTo(cluster.get().membership().getMembersList(), settings)
        .forEach((name, value) -> attributes.addSettingsBuilder().setName(name).setValue(value));
    submit(
        LogCommand.newBuilder()
            .setMemberAttributes(
                attributes
                    .setMemberId(memberId)
                    .setIncarnationId(Incarnation.newId(new SecureRandom()))
                    .setName(config.identity().name())
                    .addAllClientUrls(
                        MemberIds.sortedUrls(config.identity().advertisedUrls().clientUrls()))),
        this::proposeVersionIfAbsent);
    return published;
  }

  /// Proposes a cluster version, with the feature level that is needed so far, if the cluster has
  /// none yet. From then on, the leader raises both.
  private void proposeVersionIfAbsent() {
    if (cluster.get().version().isPresent()) {
      published.complete(null);
      return;
    }
    int level = FeatureLevel.neededBy(cluster.get().membership(), FeatureLevel.latest());
    submit(
        LogCommand.newBuilder()
            .setClusterVersion(
                ClusterVersion.newBuilder()
                    .setVersion(config.reportedMinorVersion())
                    .setFeatureLevel(level)),
        () -> published.complete(null));
  }

  private void submit(LogCommand.Builder command, Runnable onApplied) {
    LogCommand original = command.build();
    var unused =
        proposalTracker
            .propose("publish local member to cluster through raft", command)
            .whenComplete((result, error) -> {
              ProposalFailure failure = error instanceof ProposalException e ? e.failure() : null;
              if (failure == null) {
                onApplied.run();
              } else if (failure instanceof ProposalFailure.StoppedBeforePropose
                  || failure instanceof ProposalFailure.StoppedAfterPropose) {
                published.completeExceptionally(
                    new StartupException("the member stopped before joining the cluster"));
              } else {
                backoff = failure instanceof ProposalFailure.NoLeader ? INITIAL_BACKOFF : backoff;
                retryLater(original, onApplied);
              }
            });
  }

  /// Resubmits the command after a backoff. The failed attempt might still commit, but the command
  /// is idempotent.
  private void retryLater(LogCommand original, Runnable onApplied) {
    Duration delay = backoff;
    Duration doubled = delay.multipliedBy(2);
    backoff = doubled.compareTo(MAX_BACKOFF) < 0 ? doubled : MAX_BACKOFF;
    try {
      timer.schedule(() -> submit(original.toBuilder(), onApplied), delay);
    } catch (RejectedExecutionException e) {
      published.completeExceptionally(
          new StartupException("the member stopped before joining the cluster", e));
    }
  }
}
