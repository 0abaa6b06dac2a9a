package io.kvorum.standby;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.backup.BackupContents;
import io.kvorum.backup.BackupFile;
import io.kvorum.backup.CorruptBackupException;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.common.ErrorMessages;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.proto.etcd.AuthStatusResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.storage.SourceSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Copies what a watch cannot provide, by downloading a snapshot of the source: the keys as of its
/// compacted revision, and its users, whose password hashes no other call returns.
///
/// Only the leader has the downloaded file, and it can fail at any time, so the keys go through the
/// standby's log in a way that never strands a half-replaced store. For a snapshot at revision 900
/// that is compacted at 600, the steps are:
///
/// 1. *Stage* the keys as of revision 600, in chunks that readers cannot see. Any previous copy is
///    still intact, and a new leader simply starts over.
/// 2. *Rebase* the store to revision 600. From here on, the standby serves no reads.
/// 3. *Load*, in steps of bounded size: remove the old keys, and then move the staged ones in. This
///    needs neither the file nor the source, so any leader can [finish it][#finishLoad].
/// 4. Replay the revisions 601 to 900, like events from a watch, so that the standby has the same
///    history as the source.
final class SnapshotCopier {
  private static final Logger log = LoggerFactory.getLogger(SnapshotCopier.class);

  private final StandbyAgent.Environment environment;
  private final SourceCluster source;
  private final StepProposer steps;
  private final Supplier<ResponseHeader> confirmSource;

  @FunctionalInterface
  private interface Action {
    void run(BackupContents contents, SourceSnapshot snapshot) throws IOException;
  }

  /// @param confirmSource throws if the source is no longer the cluster that the standby has copied
  SnapshotCopier(
      StandbyAgent.Environment environment,
      SourceCluster source,
      Supplier<ResponseHeader> confirmSource) {
    this.environment = environment;
    this.source = source;
    this.steps = source.steps();
    this.confirmSource = confirmSource;
  }

  /// Downloads and checks a snapshot, and copies its users, leases, keys, and history.
  void copyAll() {
    withSnapshot((contents, snapshot) -> {
      new SnapshotCheck(environment.store(), environment.capacity(), steps).run(contents, snapshot);
      copyAuth(contents); // first, so that the keys are never unprotected
      LeaseReconciler.Changes leases = new LeaseReconciler.Changes(steps);
      Set<Long> leaseIds = new HashSet<>();
      contents.forEachLease(
          0,
          lease -> {
            leaseIds.add(lease.id());
            leases.grant(lease.id(), lease.ttlSeconds());
          });
      leases.flush();
      KeyLoader keys =
          new KeyLoader(snapshot, leaseIds, Math.max(1, contents.file().compactedRevision()));
      contents.forEachEvent(keys::add);
      keys.finish();
      log.atInfo()
          .addKeyValue("revision", snapshot.getRevision())
          .log("copied the source's snapshot");
    });
  }

  /// Returns whether the source and the standby have the same auth revision, and agree on whether
  /// auth is enabled. That normally means that they have the same users and roles.
  ///
  /// If only the source has auth enabled, this marks the [users as outdated][OutdatedUsers],
  /// because copying them can take minutes, or fail.
  @CanIgnoreReturnValue
  boolean checkAuthCurrent() {
    AuthStatusResponse actual = source.call(source.client().auth().status());
    AuthState copy = environment.store().auth(AuthState::of);
    if (actual.getEnabled() && !copy.isEnabled()) {
      OutdatedUsers.setMarked(true, environment.store(), steps);
    }
    return actual.getEnabled() == copy.isEnabled()
        && Math.max(1, actual.getAuthRevision()) == copy.revision();
  }

  /// Downloads a snapshot, and copies only its users and roles.
  ///
  /// @throws SourceMismatchException if the source's auth revision is lower than the standby's
  void copyAuth() {
    long revision = Math.max(1, source.call(source.client().auth().status()).getAuthRevision());
    if (revision < environment.store().auth(AuthState::of).revision()) {
      throw new SourceMismatchException(
          "the source has been rolled back: its users and roles are older than the standby's");
    }
    withSnapshot((contents, snapshot) -> copyAuth(contents));
  }

  private void copyAuth(BackupContents contents) throws CorruptBackupException {
    if (steps.record().getUsersFrozen()) {
      return;
    }
    environment.capacity().checkAuth(contents.authBytes());
    var records = contents.authRecords();
    environment.capacity().checkGrants(AuthState.countGrants(records));
    if (steps.record().hasSnapshot()
        && AuthState.of(records).revision() < environment.store().auth(AuthState::of).revision()) {
      throw new StallException("the source's snapshot has older users than the standby");
    }
    StandbyStep.Auth.Builder auth = StandbyStep.Auth.newBuilder();
    records.forEach((key, value) -> auth.addRowsBuilder().setKey(key).setValue(value));
    environment.capacity().checkAuth(auth.build().getSerializedSize());
    steps.propose(StandbyStep.newBuilder().setAuth(auth));
  }

  /// Downloads a snapshot to a temporary file, verifies its checksum, and passes it to `action`. A
  /// snapshot does not say which cluster it is from, so the source is checked before and after.
  private void withSnapshot(Action action) {
    Path file = environment.tempDirectory().resolve("source-snapshot");
    try {
      try {
        log.atInfo().log("downloading a snapshot of the source");
        long clusterId = confirmSource.get().getClusterId();
        checkNoAlarm();
        source.download(file);
        checkNoAlarm();
        if (confirmSource.get().getClusterId() != clusterId) {
          throw new StallException("the source was replaced during a download");
        }
        try (BackupFile backup = BackupFile.open(file, DigestPolicy.REQUIRED)) {
          backup.awaitDigestCheck();
          BackupContents contents = new BackupContents(backup);
          action.run(
              contents,
              SourceSnapshot.newBuilder()
                  .setClusterId(clusterId)
                  .setIncarnation(backup.incarnation())
                  .setRevision(backup.latestRevision())
                  .setAppliedIndex(contents.appliedIndex())
                  .build());
        }
      } finally {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new StallException("cannot use the source's snapshot: " + ErrorMessages.of(e));
    }
  }

  /// Throws if the source has a CORRUPT alarm. Its snapshot cannot be trusted then: either its data
  /// is damaged, or it is fenced, during which etcd 3.5 lets anyone change its users.
  private void checkNoAlarm() {
    if (!source.corruptAlarms().isEmpty()) {
      throw new StallException(
          "the source has a CORRUPT alarm; it is damaged, or a standby has fenced it");
    }
  }

  /// Proposes steps until the staged keys have replaced the old ones. Does nothing unless a load is
  /// in progress, which may be one that a previous leader began.
  static void finishLoad(StepProposer steps, StandbyLimits limits) {
    while (steps.record().hasLoad()) {
      steps.propose(StandbyStep.newBuilder().setLoad(limits.pageKeys()));
    }
  }

  /// Receives a snapshot's events in the order of their revisions. It stages those up to the
  /// compacted revision, loads them when the first later one arrives, and replays the rest.
  private final class KeyLoader {
    /// How many recreated leases may accumulate before [#replay] removes them. Each removal scans
    /// all leases, so a much lower limit would be slow, and a much higher one would cost heap.
    private static final int MAX_REVOKED_LEASES = 10_000;

    private final SourceSnapshot snapshot;

    /// The leases that exist in the snapshot.
    private final Set<Long> leaseIds;

    private final long baseRevision;
    private final RevisionBatcher history;
    private StandbyStep.Chunk.Builder chunk = StandbyStep.Chunk.newBuilder().setFirst(true);
    private long chunkBytes;
    private boolean isLoaded;

    /// The number of leases on the standby at the start, or after the last removal.
    private long keptLeases = environment.store().leaseCount();

    KeyLoader(SourceSnapshot snapshot, Set<Long> leaseIds, long baseRevision) {
      this.leaseIds = leaseIds;
      this.snapshot = snapshot;
      this.baseRevision = baseRevision;
      this.history =
          new RevisionBatcher(
              baseRevision + 1,
              environment.limits().chunkBytes(),
              environment.capacity(),
              RevisionBatcher.Origin.SNAPSHOT,
              this::replay);
    }

    /// Proposes a step of the snapshot's history. An old put can refer to a lease that has since
    /// been revoked, which the state machine then recreates. A long history can have any number of
    /// those, so they are revoked again from time to time. A lease that still has keys survives
    /// that.
    private void replay(StandbyStep.Builder step) {
      steps.propose(step);
      if (environment.store().leaseCount() > keptLeases + MAX_REVOKED_LEASES) {
        LeaseReconciler.Changes leases = new LeaseReconciler.Changes(steps);
        environment.store().leases().stream()
            .map(LeaseRecord::id)
            .filter(id -> !leaseIds.contains(id))
            .forEach(leases::revoke);
        leases.flush();
        keptLeases = environment.store().leaseCount();
      }
    }

    void add(Event event) {
      if (event.getKv().getModRevision() > baseRevision) {
        load();
        history.add(event);
        return;
      }
      chunk.addEvents(event);
      chunkBytes += event.getSerializedSize();
      if (chunkBytes >= environment.limits().chunkBytes()) {
        stage();
      }
    }

    private void stage() {
      steps.propose(StandbyStep.newBuilder().setStage(chunk));
      chunk = StandbyStep.Chunk.newBuilder();
      chunkBytes = 0;
    }

    private void load() {
      if (!isLoaded) {
        stage();
        var rebase =
            StandbyStep.Rebase.newBuilder().setSnapshot(snapshot).setRevision(baseRevision);
        steps.propose(StandbyStep.newBuilder().setRebase(rebase));
        finishLoad(steps, environment.limits());
        isLoaded = true;
      }
    }

    void finish() {
      load();
      history.endRevision();
      history.flush();
    }
  }
}
