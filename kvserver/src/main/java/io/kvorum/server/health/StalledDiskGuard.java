package io.kvorum.server.health;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.peer.HealthReport;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Has clients sent to other members while this one's stalled disk keeps it from applying what they
/// commit (decision 35). If they commit nothing either, waiting here is as good as anywhere.
///
/// [#onReports] runs on the `clock` thread. [#divertsClients] is thread-safe.
public final class StalledDiskGuard {
  private static final Logger log = LoggerFactory.getLogger(StalledDiskGuard.class);

  private final MemberId self;
  private long previousAppliedIndex;
  private long previousCommitIndex;
  private volatile boolean divertsClients;

  public StalledDiskGuard(MemberId self) {
    this.self = self;
  }

  public boolean divertsClients() {
    return divertsClients;
  }

  public void onReports(ClusterReport cluster) {
    Optional<HealthReport> own =
        cluster.reports().stream()
            .filter(it -> it.getHealth().getMember().getId() == self.value())
            .findFirst();
    long appliedIndex = own.map(it -> it.getRaft().getAppliedIndex()).orElse(0L);
    boolean isStuck = appliedIndex == previousAppliedIndex && appliedIndex < previousCommitIndex;
    boolean wasDiverting = divertsClients;
    divertsClients =
        isStuck
            && own.filter(it -> it.getDisk().getStalledMillis() > 0).isPresent()
            && cluster.quorum().state() == QuorumStatus.State.HELD;
    if (divertsClients && !wasDiverting) {
      log.atWarn()
          .log("cannot apply entries until the disk recovers; sending clients to other members");
    }
    previousAppliedIndex = appliedIndex;
    previousCommitIndex = cluster.max(it -> it.getRaft().getCommitIndex());
  }
}
