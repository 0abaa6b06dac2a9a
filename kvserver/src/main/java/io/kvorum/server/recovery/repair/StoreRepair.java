package io.kvorum.server.recovery.repair;

import io.kvorum.common.ErrorMessages;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DamageMarker;
import io.kvorum.replica.data.DamagedStorage;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.MemberListFile;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.recovery.replacement.AutoReplace;
import io.kvorum.server.transport.peer.PeerEndpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Repairs the store of a member that is not running: marks it as damaged, fetches a snapshot, and
/// installs it. It waits for as long as no peer can send one.
public final class StoreRepair {
  private static final Logger log = LoggerFactory.getLogger(StoreRepair.class);

  private static final String AT_LIMIT =
      "it has been repaired %d times in %d hours, so check the disk and replace the member"
          .formatted(RepairPolicy.MAX_REPAIRS, RepairPolicy.WINDOW.toHours());

  private final MemberConfig config;
  private final Supplier<LogOptions> logOptions;
  private final PeerEndpoint peers;
  private final Lifecycle lifecycle;
  private final AutomaticActions actions;
  private final LongSupplier nanoClock;
  private final InstantSource clock;
  private final Path dataDirectory;
  private final DamageMarker marker;

  /// How a repair ends.
  public enum Outcome {
    REPAIRED,
    /// The member has been removed from its cluster. The store stays marked.
    REMOVED
  }

  public StoreRepair(
      MemberConfig config,
      Supplier<LogOptions> logOptions,
      PeerEndpoint peers,
      Lifecycle lifecycle,
      AutomaticActions actions,
      LongSupplier nanoClock,
      InstantSource clock) {
    this.config = config;
    this.logOptions = logOptions;
    this.peers = peers;
    this.lifecycle = lifecycle;
    this.actions = actions;
    this.nanoClock = nanoClock;
    this.clock = clock;
    this.dataDirectory = config.identity().dataDirectory();
    this.marker = new DamageMarker(dataDirectory);
  }

  /// Returns whether the settings and the cluster allow a repair. At most one small file is read.
  public boolean isPossible() {
    return config.isAutoRepairEnabled()
        && RepairPolicy.hasEnoughVoters(MemberListFile.read(dataDirectory));
  }

  /// Durably marks the store, so that it is never opened again.
  public void markDamaged(Throwable failure) throws IOException {
    log.atWarn().addKeyValue("error", failure).log("the store is damaged; repairing it");
    marker.create(ErrorMessages.of(failure));
  }

  /// Repairs the marked store. If this method throws, the next call starts over.
  ///
  /// @param autoReplace if present, the repair is abandoned with an exception if the directory
  ///   turns out to be stale as well, so that the member can be replaced instead
  public Outcome run(Optional<AutoReplace> autoReplace)
      throws IOException, DataDirectoryException, ExecutionException, InterruptedException {
    List<Member> members = MemberListFile.read(dataDirectory);
    try (DamagedStorage storage =
            DamagedStorage.open(dataDirectory, config.identity().logDirectory(), logOptions.get());
        SnapshotFetcher fetcher =
            new SnapshotFetcher(storage, members, peers, autoReplace, nanoClock)) {
      fetcher.connect(peers.port());
      while (!fetcher.isRemoved() && RepairPolicy.isAtLimit(marker.repairs(), clock.instant())) {
        if (!(lifecycle.state() instanceof ServerState.Repairing(var detail, var isAtLimit)
            && isAtLimit)) {
          log.atError().addKeyValue("status", AT_LIMIT).log("stopped repairing the store");
          lifecycle.on(new LifecycleEvent.RepairLimitReached(AT_LIMIT));
        }
        fetcher.idle();
        storage.checkUnchanged();
      }
      String status = SnapshotFetcher.CONNECTING;
      lifecycle.on(new LifecycleEvent.StepStarted(status));
      while (!fetcher.isRemoved()) {
        storage.checkUnchanged();
        Optional<Envelope> offer = fetcher.poll();
        if (offer.isPresent() && install(storage, offer.get())) {
          return Outcome.REPAIRED;
        }
        if (!fetcher.status().equals(status)) {
          status = fetcher.status();
          log.atWarn().addKeyValue("status", status).log("waiting for a snapshot");
        }
        lifecycle.on(new LifecycleEvent.StepStarted(fetcher.progress()));
      }
      return Outcome.REMOVED;
    }
  }

  /// Installs a received snapshot. Returns false if it is too old for the log to continue from it,
  /// in which case another one has to be fetched.
  private boolean install(DamagedStorage storage, Envelope offer) throws IOException {
    SnapshotMetadata snapshot = ((SnapshotOffer) offer.message()).metadata();
    Optional<Path> record = storage.install(snapshot, offer.term(), clock.instant());
    if (record.isPresent()) {
      log.atInfo().addKeyValue("path", record.get()).log("kept the damaged database");
      actions.record(
          AutomaticActions.Kind.STORE_REPAIR,
          "replaced its damaged store with a snapshot from member " + offer.from());
    }
    return record.isPresent();
  }
}
