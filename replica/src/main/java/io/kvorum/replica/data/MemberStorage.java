package io.kvorum.replica.data;

import io.kvorum.common.InvariantViolationException;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.OpenedLog;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.AppliedState;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.raft.peer.PeerIdentity;
import io.kvorum.raft.peer.UnusableKnownPeersException;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A member's open storage: the data directory, the store and the log, which are consistent with
/// each other.
///
/// @param knownPeers the known store UUID of each peer
/// @param snapshots creates and installs store snapshots
/// @param configuration the configuration at the store's applied index
/// @param openedLog the open log, owned by the Raft node once it starts
public record MemberStorage(
    DataDirectory directory,
    KnownPeers knownPeers,
    StoreSnapshots snapshots,
    MvccStore store,
    Configuration configuration,
    OpenedLog openedLog)
    implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MemberStorage.class);

  private static final long TAIL_READ_BYTES = 1 << 20;

  /// Options for opening the storage.
  ///
  /// @param version this member's API version. Data from a cluster with a later version is rejected
  /// @param forceNewCluster if present, all other members are removed from the cluster
  public record Options(
      ApiVersion version,
      StoreOptions store,
      LogOptions log,
      Optional<ForcedRecovery> forceNewCluster) {}

  /// How to force a new cluster.
  ///
  /// @param peerUrls this member's peer URLs, needed if it had been removed from the cluster
  /// @param revisionBump the least amount to add to the revision, or 0 to keep it and the history
  /// @param timeMillis the current time, from which the new revision follows
  public record ForcedRecovery(List<String> peerUrls, long revisionBump, long timeMillis) {}

  /// Opens the log and the store in `directory`, creating them if the directory is new. Takes
  /// ownership of `directory`, even on failure.
  ///
  /// @throws DataDirectoryException if the files are unusable
  public static MemberStorage open(DataDirectory directory, Options options)
      throws DataDirectoryException {
    try {
      return doOpen(directory, options);
    } catch (Throwable failure) {
      close(directory);
      throw failure;
    }
  }

  private static MemberStorage doOpen(DataDirectory directory, Options options)
      throws DataDirectoryException {
    try {
      new DamageMarker(directory.path()).checkAbsent();
    } catch (IOException e) {
      throw DataDirectory.wrapIoException(directory.path(), e);
    }
    StoreOptions storeOptions =
        options.store().withNativeLibraryDirectory(directory.tempDirectory());
    RollbackMarker rollback = new RollbackMarker(directory.path());
    try {
      if (options.forceNewCluster().isEmpty()) {
        ForceNewCluster.clearMarker(directory);
      } else if (ForceNewCluster.isMarked(directory)) {
        log.atWarn()
            .log(
                "--force-new-cluster has already taken effect, and is ignored until after a start without it");
      } else {
        forceNewCluster(directory, options, storeOptions);
        rollback.delete();
        new LogEpochFile(directory).update(0);
      }
      rollback.checkAbsent();
      new LogEpochFile(directory).check();
      return openFiles(directory, options, storeOptions);
    } catch (UnusableLogException
        | UnusableKnownPeersException
        | StoreOpenException
        | StorageException e) {
      throw new DataDirectoryException(e);
    } catch (IOException e) {
      throw DataDirectory.wrapIoException(directory.path(), e);
    }
  }

  /// Appends a log entry that makes this member the only one in its cluster. Opens the store and
  /// the log just for this purpose and closes them again.
  private static void forceNewCluster(
      DataDirectory directory, Options options, StoreOptions storeOptions)
      throws IOException, DataDirectoryException {
    SnapshotFiles snapshotFiles = SnapshotFiles.open(directory);
    try (StoreAndLog storeAndLog =
        StoreAndLog.open(directory, snapshotFiles, storeOptions, options.log())) {
      ForceNewCluster.apply(
          storeAndLog.openedLog(),
          directory,
          loadClusterState(storeAndLog.store(), options),
          options.forceNewCluster().orElseThrow(),
          options.version());
    }
  }

  private static MemberStorage openFiles(
      DataDirectory directory, Options options, StoreOptions storeOptions)
      throws IOException, DataDirectoryException {
    KnownPeers knownPeers =
        KnownPeers.open(
            directory.files(directory.knownPeersDirectory()), directory.identity().storeUuid());
    SnapshotFiles snapshotFiles = SnapshotFiles.open(directory);
    Optional<BootstrapInfo> bootstrap = directory.bootstrap();
    StoreAndLog storeAndLog =
        bootstrap.isPresent()
            ? bootstrap.get().initialize(directory, storeOptions, options.log())
            : StoreAndLog.open(directory, snapshotFiles, storeOptions, options.log());
    try {
      long bootEpoch = storeAndLog.openedLog().recoveredLog().bootEpoch();
      new LogEpochFile(directory).update(bootEpoch);
      knownPeers.beginBoot(bootEpoch, new SecureRandom());
      snapshotFiles.deleteObsolete();
      MvccStore store = storeAndLog.store();
      return new MemberStorage(
          directory,
          knownPeers,
          new StoreSnapshots(store, directory, snapshotFiles),
          store,
          loadClusterState(store, options).configurationAt(store.appliedIndex()),
          storeAndLog.openedLog());
    } catch (Throwable failure) {
      try (storeAndLog) {
        throw failure;
      }
    }
  }

  private static ClusterState loadClusterState(MvccStore store, Options options)
      throws DataDirectoryException {
    try {
      ClusterState state = ClusterState.load(store::meta);
      checkNotDowngraded(state, options);
      return state;
    } catch (InvariantViolationException | IncompatibleVersionException e) {
      throw new DataDirectoryException("failed to load the state database", e);
    }
  }

  private static void checkNotDowngraded(ClusterState state, Options options)
      throws DataDirectoryException {
    ApiVersion localVersion = options.version();
    Optional<ApiVersion> clusterVersion =
        state.version().flatMap(stored -> ApiVersion.parse(stored.getClusterVersion()));
    if (clusterVersion.filter(version -> version.compareTo(localVersion) > 0).isPresent()) {
      throw new DataDirectoryException(
          "cluster cannot be downgraded: cluster version is %s, but this member supports %s"
              .formatted(clusterVersion.get(), localVersion));
    }
  }

  /// Returns the identity presented to peers: the member, its store and the boot epoch. The
  /// incarnation is known only once the log has been replayed.
  public PeerIdentity identity() {
    StoreIdentity identity = directory.identity();
    return new PeerIdentity(
        identity.clusterId(),
        identity.memberId(),
        identity.storeUuid(),
        openedLog.recoveredLog().bootEpoch());
  }

  /// Returns this member's ID.
  public MemberId self() {
    return directory.identity().memberId();
  }

  /// Returns the directory for temporary files, which is cleared at startup.
  public Path tempDirectory() {
    return directory.tempDirectory();
  }

  /// Returns whether this is the first start with this data directory.
  public boolean isFirstStart() {
    return openedLog.recoveredLog().bootEpoch() == 1;
  }

  /// Returns the index up to which the member must apply its log before its auth store is as recent
  /// as it was before the restart. The stored commit index can be lower. Call it before Raft
  /// starts.
  public long currentAuthIndex() throws IOException {
    RecoveredLog recovered = openedLog.recoveredLog();
    long index = recovered.hardState().commitIndex();
    long next = Math.max(index + 1, recovered.firstIndex());
    while (next <= recovered.lastIndex()) {
      for (Entry entry : openedLog.log().read(next, recovered.lastIndex() + 1, TAIL_READ_BYTES)) {
        index = mayChangeAuth(entry) ? next : index;
        next++;
      }
    }
    return index;
  }

  private static boolean mayChangeAuth(Entry entry) {
    if (entry.payload().isEmpty()) {
      return false;
    }
    try {
      LogCommand command = CommandCodec.decode(entry.payload());
      return command.hasAuthChange() || command.getStandbyStep().hasAuth();
    } catch (InvariantViolationException | IncompatibleVersionException e) {
      return true; // the applier reports it if it is ever committed
    }
  }

  /// Returns the last applied entry and the configuration at that entry.
  public AppliedState appliedState() {
    return new AppliedState(new EntryId(store.appliedTerm(), store.appliedIndex()), configuration);
  }

  /// Closes the log and the store, and releases the lock. If a Raft node was started, it must
  /// already have stopped, which closes the log.
  @Override
  public void close() throws IOException {
    try (directory;
        store) {
      openedLog.log().close();
    }
  }

  private static void close(DataDirectory directory) {
    try {
      directory.close();
    } catch (IOException e) {
      // The lock is released at process exit anyway.
    }
  }
}
