package io.kvorum.archive;

import io.kvorum.common.DiskBudget;
import io.kvorum.proto.admin.PurgeBase;
import io.kvorum.proto.admin.PurgeResponse;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.feature.MemberContext;
import io.kvorum.server.feature.MemberExtension;
import io.kvorum.server.feature.TaskScope;
import io.kvorum.server.health.SettingsComparison;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Connects an [Archiver] to a member: starts it, adds its status to the health report, and has it
/// archive the last writes at shutdown. On a member without `--archive`, it does nothing.
final class ArchiveExtension implements MemberExtension {
  private static final Logger log = LoggerFactory.getLogger(ArchiveExtension.class);

  /// How long a shutdown waits for the last writes to be archived. An unreachable archive delays
  /// the shutdown by this much, and a much shorter time would abandon uploads that are merely slow.
  private static final long FLUSH_SECONDS = 5;

  /// How often a purge that waits for its base checks that the archiver is still running.
  private static final long PURGE_POLL_MILLIS = 100;

  private final MemberContext member;
  private final Optional<Archiver.Config> config;
  private final InstantSource clock = InstantSource.system();

  /// The running archiver. The supervisor replaces it after an unexpected exception.
  private volatile Optional<Archiver> archiver = Optional.empty();

  ArchiveExtension(MemberContext member, Optional<Archiver.Config> config) {
    this.member = member;
    this.config = config;
  }

  @Override
  public long reservedDiskBytes(long storeBytes) {
    return config.isPresent() ? DiskBudget.backupBytes(storeBytes) : 0;
  }

  @Override
  public void start() {
    config.ifPresent(archive -> {
      member.supervisor().start(scope -> startArchiver(archive, scope));
      ArchiveMetrics.register(member.meters(), archive, () -> archiver);
    });
  }

  private void startArchiver(Archiver.Config archive, TaskScope scope) {
    MemberContext.ReplicatedLog replica = member.log();
    var sources =
        new Archiver.Sources(
            member.storage().store(),
            member.backups(),
            member.storage().self(),
            replica.clusterState().incarnation(),
            replica::history,
            this::settings,
            () ->
                (replica.isLeader() || !archive.isShared())
                    && !replica.clusterState().isCopying()
                    && settings().isPublishedByMajority(),
            replica::hasLeader,
            () -> replica.clusterState().featureLevel(),
            replica.reads()::whenReady,
            member.storage().tempDirectory(),
            member.storage().directory().archiveAgesFile(),
            scope.executor(),
            clock,
            member.pipeline().nanoClock());
    var started = new Archiver(archive.forMember(member.config().identity().name()), sources);
    scope.onTick(started::tick);
    archiver = Optional.of(started);
  }

  private PublishedSettings settings() {
    return new PublishedSettings(
        new SettingsComparison(member.log().clusterState().membership().getMembersList()));
  }

  @Override
  public void addHealth(HealthReport.Builder report) {
    HealthReport.Backups.Builder backups = report.getBackupsBuilder();
    config.ifPresent(it ->
        backups
            .setBaseIntervalMillis(it.schedule().maxInterval().toMillis())
            .setIntervalMillis(it.interval().toMillis()));
    archiver.ifPresent(it -> describe(it, backups));
  }

  private void describe(Archiver archiver, HealthReport.Backups.Builder backups) {
    backups.setError(archiver.error()).setGap(archiver.recentGap().orElse(""));
    Optional<Archiver.Status> status = archiver.status();
    status.ifPresent(it ->
        backups
            .setArchiveAgeMillis(it.ageMillis())
            .setVersioned(archiver.config().store().keepsVersions())
            .setRestorable(it.isRestorable())
            .setArchivedRevision(it.revision())
            .setTimeline(copyOf(archiver) + it.timeline()));
    status
        .flatMap(Archiver.Status::latestBase)
        .ifPresent(
            base -> backups.setBaseAgeMillis(Math.max(0, clock.millis() - base.timeMillis())));
  }

  @Override
  public void onPurge(long index, PurgeResponse.Builder response) {
    if (config.isPresent()) {
      response.getArchiveBuilder().setError("the member has stopped archiving");
      archiver.flatMap(it -> awaitBase(it, index)).ifPresent(response::setArchive);
    }
  }

  /// Returns empty if the archiver ends first. There is no timeout, because a base can take hours.
  private Optional<PurgeBase> awaitBase(Archiver current, long index) {
    CompletableFuture<PurgeBase> outcome = current.requestBase(index);
    try {
      while (!outcome.isDone()) {
        if (!archiver.equals(Optional.of(current))) {
          return Optional.empty();
        }
        Thread.sleep(PURGE_POLL_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the member is stopping
      return Optional.empty();
    }
    PurgeBase base = outcome.join();
    return Optional.of(base.toBuilder().setTimeline(copyOf(current) + base.getTimeline()).build());
  }

  /// Returns the member's subdirectory of the archive, with a slash, or nothing for a bucket.
  private static String copyOf(Archiver archiver) {
    return archiver.config().store().directory().map(it -> it.getFileName() + "/").orElse("");
  }

  /// Archives the last writes, unless this is a standby that has only a part of its source's keys.
  @Override
  public void flush() {
    if (!member.log().clusterState().isCopying()) {
      archiver.ifPresent(ArchiveExtension::awaitStop);
    }
  }

  private static void awaitStop(Archiver archiver) {
    if (!archiver
        .stop()
        .thenApply(done -> true)
        .completeOnTimeout(false, FLUSH_SECONDS, TimeUnit.SECONDS)
        .join()) {
      log.atWarn().log("the archive does not respond, and may lack the last writes");
    }
  }
}
