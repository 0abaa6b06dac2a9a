package io.kvorum.server.data;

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
import io.kvorum.server.apply.ClusterState;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.command.ApiVersion;
import io.kvorum.server.command.ProgramOutdated;
import io.kvorum.server.config.HeapLimits;
import io.kvorum.server.config.MemberConfig;
import java.io.IOException;
import java.nio.file.Path;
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

  /// Opens the files, and creates them first if the member is new.
  ///
  /// @throws DataFailure if they cannot be used, or if a new member may not join its cluster
  public static MemberFiles open(MemberConfig config, LogOptions logOptions) throws DataFailure {
    try {
      new EtcdImport(config.identity().dataDirectory(), logDirectory(config)).run(logOptions);
    } catch (IOException e) {
      throw DataDirectory.unusable(config.identity().dataDirectory(), e);
    } catch (StoreUnusable | StorageFailure e) {
      throw new DataFailure(e);
    }
    DataDirectory directory =
        DataDirectory.open(
            config.identity().dataDirectory(),
            logDirectory(config),
            () -> Foundation.of(config, versionOf(config)));
    try {
      return openIn(directory, config, logOptions);
    } catch (Throwable failure) {
      close(directory);
      throw failure;
    }
  }

  private static MemberFiles openIn(
      DataDirectory directory, MemberConfig config, LogOptions logOptions) throws DataFailure {
    StoreOptions storeOptions =
        StoreOptions.defaults()
            .withRecentRecordsBytes(
                HeapLimits.ofProcess().cache(StoreOptions.defaults().recentRecordsBytes()))
            .withNativeBudgetBytes(config.storage().engineMemoryBytes())
            .withNativeLibraryDirectory(directory.temporary());
    boolean isForced = config.identity().mode() == MemberConfig.BootstrapMode.FORCE_NEW_CLUSTER;
    try {
      Optional<Foundation> foundation = directory.foundation();
      if (foundation.isPresent()) {
        if (isForced) {
          log.atWarn().log("--force-new-cluster has no effect on a new data directory");
        }
        foundation.get().fill(directory, storeOptions, logOptions);
      } else if (isForced) {
        force(directory, config, storeOptions, logOptions);
      }
      return openFounded(directory, config, storeOptions, logOptions);
    } catch (UnusableLogException
        | UnusableKnownPeersException
        | StoreUnusable
        | StorageFailure e) {
      throw new DataFailure(e);
    } catch (IOException e) {
      throw DataDirectory.unusable(config.identity().dataDirectory(), e);
    }
  }

  private static Optional<Path> logDirectory(MemberConfig config) {
    Path usual = config.identity().dataDirectory().resolve("member").resolve("wal");
    Path configured = config.identity().logDirectory();
    return configured.equals(usual) ? Optional.empty() : Optional.of(configured);
  }

  /// Makes this member the only one of its cluster, by an entry in its log. The store and the log
  /// are opened for this alone, and closed again.
  private static void force(
      DataDirectory directory,
      MemberConfig config,
      StoreOptions storeOptions,
      LogOptions logOptions)
      throws IOException, DataFailure {
    SnapshotFiles received = SnapshotFiles.open(directory);
    try (StateAndLog opened = StateAndLog.open(directory, received, storeOptions, logOptions)) {
      ForcedCluster.writeInto(
          opened.recovery(),
          directory.identity(),
          factsOf(opened.store(), config),
          MemberIds.texts(config.identity().advertised().peerUrls()));
    }
  }

  private static MemberFiles openFounded(
      DataDirectory directory,
      MemberConfig config,
      StoreOptions storeOptions,
      LogOptions logOptions)
      throws IOException, DataFailure {
    KnownPeers knownPeers =
        KnownPeers.open(DirectoryFiles.at(directory.peers()), directory.identity().storeUuid());
    SnapshotFiles received = SnapshotFiles.open(directory);
    StateAndLog opened = StateAndLog.open(directory, received, storeOptions, logOptions);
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
          factsOf(store, config).configurationAt(store.appliedIndex()),
          opened.recovery());
    } catch (Throwable failure) {
      try (opened) {
        throw failure;
      }
    }
  }

  private static ClusterState factsOf(MvccStore store, MemberConfig config) throws DataFailure {
    try {
      ClusterState facts = ClusterState.stored(store::meta);
      refuseNewerVersion(facts, config);
      return facts;
    } catch (InvariantViolation | ProgramOutdated e) {
      throw new DataFailure("the state database cannot be used", e);
    }
  }

  private static void refuseNewerVersion(ClusterState facts, MemberConfig config)
      throws DataFailure {
    ApiVersion own = versionOf(config);
    Optional<ApiVersion> reached =
        facts.version().flatMap(stored -> ApiVersion.of(stored.getClusterVersion()));
    if (reached.filter(version -> version.compareTo(own) > 0).isPresent()) {
      throw new DataFailure(
          "cluster cannot be downgraded: it has reached version %s, this member speaks %s"
              .formatted(reached.get(), own));
    }
  }

  private static ApiVersion versionOf(MemberConfig config) {
    return ApiVersion.of(config.reportedVersion()).orElseThrow();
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
