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

/// A member's open, mutually consistent storage: the data directory, the store and the log.
///
/// @param knownPeers maps members to their stores
/// @param snapshots creates and installs store snapshots
/// @param configuration the configuration at the store's applied index
/// @param recovery the open log, owned by the Raft node once it starts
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

  /// Appends a log entry that makes this member the only one in its cluster. Opens the store and
  /// the log just for this purpose and closes them again.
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
          "cluster cannot be downgraded: it has reached version %s, this member supports %s"
              .formatted(reached.get(), own));
    }
  }

  /// Returns the identity presented to peers: the member, its store and the boot epoch.
  public PeerIdentity identity() {
    StoreIdentity identity = directory.identity();
    return new PeerIdentity(
        identity.clusterId(),
        identity.memberId(),
        identity.storeUuid(),
        recovery.recovered().bootEpoch(),
        ClusterState.backupFingerprint(store::meta));
  }

  /// Returns this member's ID.
  public MemberId self() {
    return directory.identity().memberId();
  }

  /// Returns the directory for temporary files, which is cleared at startup.
  public Path temporary() {
    return directory.temporary();
  }

  /// Returns whether this is the first start with this data directory.
  public boolean isFirstBoot() {
    return recovery.recovered().bootEpoch() == 1;
  }

  /// Returns the last applied entry and the configuration at that entry.
  public AppliedState applied() {
    return new AppliedState(new EntryId(store.appliedTerm(), store.appliedIndex()), configuration);
  }

  /// Closes the log and the store, and releases the lock. Any Raft node must have stopped, in which
  /// case it has already closed the log.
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
      // The lock is released at process exit anyway.
    }
  }
}
