package io.kvorum.standby;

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

/// Copies what only a snapshot of the source provides: the keys from before its compacted revision,
/// and its users. The old keys stay until the new ones have been checked and staged.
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

  /// @param confirmSource throws unless the source still is the cluster that it was
  SnapshotCopier(
      StandbyAgent.Environment environment,
      SourceCluster source,
      Supplier<ResponseHeader> confirmSource) {
    this.environment = environment;
    this.source = source;
    this.steps = source.steps();
    this.confirmSource = confirmSource;
  }

  /// Takes the standby to the revision of a new snapshot.
  void copyAll() {
    withSnapshot(
        (contents, snapshot) -> {
          new SnapshotCheck(environment.store(), environment.capacity(), steps)
              .run(contents, snapshot);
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

  /// Returns whether the source's users and roles are those of the standby.
  boolean isAuthCurrent() {
    AuthStatusResponse actual = source.call(source.client().auth().status());
    AuthState copy = environment.store().auth(AuthState::of);
    return actual.getEnabled() == copy.isEnabled()
        && Math.max(1, actual.getAuthRevision()) == copy.revision();
  }

  /// Copies the users and roles, unless the source has lost changes to them.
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

  /// During a CORRUPT alarm, etcd 3.5 lets anyone change its users.
  private void checkNoAlarm() {
    if (!source.corruptAlarms().isEmpty()) {
      throw new StallException(
          "the source has a CORRUPT alarm; it is damaged, or a standby has fenced it");
    }
  }

  /// Completes a load, which any leader can do without the source.
  static void finishLoad(StepProposer steps, StandbyLimits limits) {
    while (steps.record().hasLoad()) {
      steps.propose(StandbyStep.newBuilder().setLoad(limits.pageKeys()));
    }
  }

  /// Stages and loads the versions up to the compacted revision, and then replays the rest.
  private final class KeyLoader {
    private static final int MAX_REVOKED_LEASES = 10_000;

    private final SourceSnapshot snapshot;
    private final Set<Long> leaseIds;
    private final long baseRevision;
    private final RevisionBatcher history;
    private StandbyStep.Chunk.Builder chunk = StandbyStep.Chunk.newBuilder().setFirst(true);
    private long chunkBytes;
    private boolean isLoaded;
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

    /// The history can refer to any number of leases that have been revoked since, and each of them
    /// is recreated for its keys.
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
