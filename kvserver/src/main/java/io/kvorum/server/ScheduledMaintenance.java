package io.kvorum.server;

import static io.kvorum.server.MemberHost.CLOCK;
import static io.kvorum.server.MemberThreads.SLOW_TICK_MILLIS;
import static io.kvorum.server.MemberThreads.TICK_MILLIS;
import static io.kvorum.server.config.Settings.AUTO_DISARM_NOSPACE;

import io.kvorum.backup.archive.ArchiveSettings;
import io.kvorum.backup.archive.Archiver;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.replica.maintenance.AlarmDisarmer;
import io.kvorum.replica.maintenance.AutoCompactor;
import io.kvorum.replica.maintenance.CompactionPolicy;
import io.kvorum.replica.maintenance.QuotaCompactor;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.server.config.MemberConfig;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a [Member]'s auto-compaction, its archive, and the recovery from a full store, if they are
/// configured.
final class ScheduledMaintenance {
  private static final Logger log = LoggerFactory.getLogger(ScheduledMaintenance.class);

  private static final long ARCHIVE_FLUSH_SECONDS = 5;

  private final MemberComponents member;
  private final MemberConfig config;
  private final MvccStore store;
  private final MemberThreads threads;
  private final Replica replica;
  private final BooleanSupplier isStoppingGracefully;
  private volatile Optional<Archiver> archiver = Optional.empty();

  ScheduledMaintenance(MemberComponents member, BooleanSupplier isStoppingGracefully) {
    this.member = member;
    this.config = member.host().config;
    this.store = member.storage().store();
    this.threads = member.threads();
    this.replica = member.replica();
    this.isStoppingGracefully = isStoppingGracefully;
  }

  void start() {
    scheduleQuotaRecovery();
    member
        .host()
        .metrics
        .registerArchiveSettings(() -> archiveSettings().findMismatch().isPresent());
    config.archive().ifPresent(this::startArchiver);
    compactionPolicy()
        .ifPresent(
            schedule -> {
              AutoCompactor compactor =
                  new AutoCompactor(
                      schedule,
                      store::currentRevision,
                      () -> replica.isLeader() && !replica.clusterState().isStandby(),
                      replica.proposals());
              threads.scheduleAtFixedRate(TICK_MILLIS, compactor::tick);
            });
  }

  private void scheduleQuotaRecovery() {
    StorageQuota quota = member.quota();
    if (config.get(AUTO_DISARM_NOSPACE)) {
      var disarmer =
          new AlarmDisarmer(
              replica.self(),
              quota.quotaBytes(),
              store,
              replica::clusterState,
              replica.proposals(),
              member.host().actions);
      threads.scheduleAtFixedRate(
          SLOW_TICK_MILLIS, nowNanos -> disarmer.tick(nowNanos, replica.raft().status().role()));
    }
    if (config.compactsNearQuota()) {
      var compactor =
          new QuotaCompactor(
              replica.self(),
              quota.quotaBytes(),
              store,
              replica::clusterState,
              replica.proposals(),
              member.host().actions,
              threads.pools().background());
      quota.setWriteListener(compactor::maybeCompact);
      threads.scheduleAtFixedRate(SLOW_TICK_MILLIS, nowNanos -> compactor.tick());
    }
  }

  private void startArchiver(Archiver.Config archive) {
    Archiver started =
        new Archiver(
            archive.forMember(config.identity().name()),
            new Archiver.Sources(
                store,
                member.backups(),
                replica.self(),
                replica.clusterState().incarnation(),
                replica::history,
                this::archiveSettings,
                () ->
                    (replica.isLeader() || !archive.isShared())
                        && !replica.clusterState().isCopying()
                        && archiveSettings().isKnown(),
                replica::hasLeader,
                replica.reads()::whenReady,
                member.storage().tempDirectory(),
                threads.pools().backups(),
                InstantSource.system(),
                CLOCK));
    member.host().metrics.register(started);
    threads.scheduleAtFixedRate(TICK_MILLIS, started::tick);
    archiver = Optional.of(started);
  }

  private ArchiveSettings archiveSettings() {
    return new ArchiveSettings(replica.clusterState().membership());
  }

  /// Archives the last writes. The clients must have drained.
  void stop() {
    if (isStoppingGracefully.getAsBoolean() && !replica.clusterState().isCopying()) {
      archiver.ifPresent(ScheduledMaintenance::flush);
    }
  }

  private static void flush(Archiver archiver) {
    if (!archiver
        .stop()
        .thenApply(done -> true)
        .completeOnTimeout(false, ARCHIVE_FLUSH_SECONDS, TimeUnit.SECONDS)
        .join()) {
      log.atWarn().log("the archive does not respond, and may lack the last writes");
    }
  }

  private Optional<CompactionPolicy> compactionPolicy() {
    long nowNanos = CLOCK.getAsLong();
    return switch (config.compaction()) {
      case MemberConfig.AutoCompaction.Off() -> Optional.empty();
      case MemberConfig.AutoCompaction.Periodic(var retention) ->
          Optional.of(new CompactionPolicy.Periodic(retention, nowNanos));
      case MemberConfig.AutoCompaction.Revisions(var revisions) ->
          Optional.of(new CompactionPolicy.RevisionBased(revisions, nowNanos));
    };
  }
}
