package io.kvorum.replica.data;

import io.kvorum.invariant.InvariantViolation;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.rocks.StorageFailure;
import io.kvorum.mvcc.rocks.StoreUnusable;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.Recovery;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.AppliedState;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.raft.peer.PeerIdentity;
import io.kvorum.raft.peer.UnusableKnownPeersException;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.ProgramOutdated;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The open files of a member, which are consistent with each other: the data directory, the state
/// and the log.
///
/// @param knownPeers records which store belongs to which member
/// @param snapshots takes snapshots of the store, and installs those that were received
/// @param configuration the configuration at the store's applied index
/// @param recovery the open log, which the Raft node owns once it runs
public record MemberFiles(
    DataDirectory directory,
    KnownPeers knownPeers,
    StoreSnapshots snapshots,
    MvccStore store,
    Configuration configuration,
    Recovery recovery)
    implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MemberFiles.class);

  /// Options for opening the files.
  ///
  /// @param version the API version of this member. Data of a cluster that has reached a later
  ///   version is rejected
  /// @param engineMemoryBytes the native memory budget of the storage engine
  /// @param forceNewCluster if present, all other members are removed from the cluster, and this
  ///   member gets these peer URLs
  public record Options(
      ApiVersion version,
      long engineMemoryBytes,
      LogOptions log,
      Optional<List<String>> forceNewCluster) {}

  /// Opens the log and the store in `directory`, creating them if the directory is new. Takes
  /// ownership of `directory`, even on failure.
  ///
  /// @throws DataFailure if the files are unusable
  public static MemberFiles open(DataDirectory directory, Options options) throws DataFailure {
    try {
      return openIn(directory, options);
    } catch (Throwable failure) {
      close(directory);
      throw failure;
    }
  }

  private static MemberFiles openIn(DataDirectory directory, Options options) throws DataFailure {
    StoreOptions storeOptions =
        StoreOptions.defaults()
            .withRecentRecordsBytes(
                HeapLimits.ofProcess().cache(StoreOptions.defaults().recentRecordsBytes()))
            .withNativeBudgetBytes(options.engineMemoryBytes())
            .withNativeLibraryDirectory(directory.temporary());
    boolean isForced = options.forceNewCluster().isPresent();
    try {
      Optional<Foundation> foundation = directory.foundation();
      if (foundation.isPresent()) {
        if (isForced) {
          log.atWarn().log("--force-new-cluster has no effect on a new data directory");
        }
        foundation.get().fill(directory, storeOptions, options.log());
      } else if (isForced) {
        force(directory, options, storeOptions);
      }
      return openFounded(directory, options, storeOptions);
    } catch (UnusableLogException
        | UnusableKnownPeersException
        | StoreUnusable
        | StorageFailure e) {
      throw new DataFailure(e);
    } catch (IOException e) {
      throw DataDirectory.unusable(directory.path(), e);
    }
  }

  /// Makes this member the only one of its cluster, by an entry in its log. The store and the log
  /// are opened for this alone, and closed again.
  private static void force(DataDirectory directory, Options options, StoreOptions storeOptions)
      throws IOException, DataFailure {
    SnapshotFiles received = SnapshotFiles.open(directory);
    try (StateAndLog opened = StateAndLog.open(directory, received, storeOptions, options.log())) {
      ForcedCluster.writeInto(
          opened.recovery(),
          directory.identity(),
          factsOf(opened.store(), options),
          options.forceNewCluster().orElseThrow());
    }
  }

  private static MemberFiles openFounded(
      DataDirectory directory, Options options, StoreOptions storeOptions)
      throws IOException, DataFailure {
    KnownPeers knownPeers =
        KnownPeers.open(DirectoryFiles.at(directory.peers()), directory.identity().storeUuid());
    SnapshotFiles received = SnapshotFiles.open(directory);
    StateAndLog opened = StateAndLog.open(directory, received, storeOptions, options.log());
    try {
      received.deleteLeftovers();
      MvccStore store = opened.store();
      ClusterState.backupFingerprint(store::meta)
          .ifPresent(
              fingerprint ->
                  log.atInfo()
                      .addKeyValue("backup-fingerprint", Long.toHexString(fingerprint))
                      .log("the cluster was restored from a backup"));
      return new MemberFiles(
          directory,
          knownPeers,
          new StoreSnapshots(store, directory, received),
          store,
          factsOf(store, options).configurationAt(store.appliedIndex()),
          opened.recovery());
    } catch (Throwable failure) {
      try (opened) {
        throw failure;
      }
    }
  }

  private static ClusterState factsOf(MvccStore store, Options options) throws DataFailure {
    try {
      ClusterState facts = ClusterState.stored(store::meta);
      refuseNewerVersion(facts, options);
      return facts;
    } catch (InvariantViolation | ProgramOutdated e) {
      throw new DataFailure("the state database cannot be used", e);
    }
  }

  private static void refuseNewerVersion(ClusterState facts, Options options) throws DataFailure {
    ApiVersion own = options.version();
    Optional<ApiVersion> reached =
        facts.version().flatMap(stored -> ApiVersion.of(stored.getClusterVersion()));
    if (reached.filter(version -> version.compareTo(own) > 0).isPresent()) {
      throw new DataFailure(
          "cluster cannot be downgraded: it has reached version %s, this member speaks %s"
              .formatted(reached.get(), own));
    }
  }

  /// Identifies the member, its store and this boot to the peers.
  public PeerIdentity identity() {
    StoreIdentity identity = directory.identity();
    return new PeerIdentity(
        identity.clusterId(),
        identity.memberId(),
        identity.storeUuid(),
        recovery.recovered().bootEpoch(),
        ClusterState.backupFingerprint(store::meta));
  }

  /// The member that these files belong to.
  public MemberId self() {
    return directory.identity().memberId();
  }

  /// A directory for files that this process needs only for a while. It is emptied at each start.
  public Path temporary() {
    return directory.temporary();
  }

  /// Returns whether no process has run on these files before.
  public boolean isFirstBoot() {
    return recovery.recovered().bootEpoch() == 1;
  }

  /// The last entry that the store has applied, and the configuration at that entry.
  public AppliedState applied() {
    return new AppliedState(new EntryId(store.appliedTerm(), store.appliedIndex()), configuration);
  }

  /// Closes the log, the store and the lock. If a Raft node was running, it must have ended; it has
  /// then already closed the log.
  @Override
  public void close() throws IOException {
    try (directory;
        store) {
      recovery.log().close();
    }
  }

  private static void close(DataDirectory directory) {
    try {
      directory.close();
    } catch (IOException e) {
      // The lock is released when the process ends, at the latest.
    }
  }
}
