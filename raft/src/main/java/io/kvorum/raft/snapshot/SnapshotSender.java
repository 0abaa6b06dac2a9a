package io.kvorum.raft.snapshot;

import io.kvorum.common.Threads;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.snapshot.SnapshotMessage.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Sends snapshots to lagging followers. Prepares a checkpoint when the core requests a snapshot,
/// and streams its files when the core offers it.
///
/// Checkpoints are confined to the `snapshots` thread, and each stream runs on a `snapshot-out-n`
/// thread. The `peer` thread calls [#requestSnapshot] and [#offer], which never block.
public final class SnapshotSender implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);
  private static final long SWEEP_INTERVAL_MILLIS = 1_000;

  private final OutgoingSnapshotRegistry snapshots;
  private final SnapshotConnector connector;
  private final Callbacks core;
  private final SnapshotTransferListener listener;
  private final SnapshotLimits limits;
  private final LongSupplier nanoClock;
  private final SnapshotRateLimiter rateLimiter;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(Threads.factory("snapshots"));
  private final ExecutorService streams =
      Executors.newCachedThreadPool(Threads.poolFactory("snapshot-out"));
  private final Map<MemberId, Long> lastFailureNanos = new TreeMap<>(); // `snapshots` thread only

  // Accessed from any thread.
  private final Map<MemberId, SnapshotRequest> pendingRequests = new ConcurrentHashMap<>();

  @SuppressWarnings("HashCollisions") // connections are hashed by identity
  private final Set<SnapshotConnection> openConnections = ConcurrentHashMap.newKeySet();

  private volatile boolean isClosed;

  /// Receives results on behalf of the core. Methods must not block.
  public interface Callbacks {
    /// Completes a snapshot request; see `Input.SnapshotReady`.
    void snapshotReady(MemberId peer, long term, SnapshotMetadata metadata);

    /// Called once per offer, when its stream finishes; see `Input.SnapshotSent`.
    void snapshotSent(MemberId peer, long index, Delivery delivery);
  }

  /// Verifies the checkpoint with which another member will be repaired.
  @FunctionalInterface
  public interface Verifier {
    /// Blocks until the checkpoint at `index` is known to be correct (raft-S11).
    ///
    /// @return this member's current term
    /// @throws IOException if the checkpoint must not be sent
    long verify(Path directory, long index) throws IOException;
  }

  /// @param snapshots the checkpoint registry; the sender takes ownership of it
  public SnapshotSender(
      OutgoingSnapshotRegistry snapshots,
      SnapshotConnector connector,
      Callbacks core,
      SnapshotTransferListener listener,
      SnapshotLimits limits,
      LongSupplier nanoClock) {
    this.snapshots = snapshots;
    this.connector = connector;
    this.core = core;
    this.listener = listener;
    this.limits = limits;
    this.nanoClock = nanoClock;
    this.rateLimiter = new SnapshotRateLimiter(limits.bytesPerSecond(), nanoClock);
    var unused =
        executor.scheduleWithFixedDelay(
            snapshots::sweep, SWEEP_INTERVAL_MILLIS, SWEEP_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  /// Prepares a snapshot for a follower that needs entries that have already been compacted. The
  /// core is notified once a checkpoint is ready; if none can be created, it gets no response and
  /// retries the request. Never blocks.
  public void requestSnapshot(SnapshotRequest request) {
    if (pendingRequests.put(request.peer(), request) == null) {
      submit(() -> prepare(request.peer()), () -> pendingRequests.remove(request.peer()));
    }
  }

  /// Streams a snapshot's files to a follower, followed by the core's offer. Never blocks.
  public void offer(Envelope offer) {
    submit(() -> startStream(offer), () -> report(offer, Delivery.FAILED));
  }

  /// Sends a verified snapshot at or after `minIndex` to a member whose state is damaged. The core
  /// is not involved, so any member can do this. Never blocks.
  ///
  /// @return completes once the snapshot has been delivered, or fails with the reason
  public CompletableFuture<Void> sendForRepair(MemberId peer, long minIndex, Verifier verifier) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    submit(
        () -> startRepair(new SnapshotRequest(peer, 0, minIndex), verifier, result),
        () -> result.completeExceptionally(new IOException("this member is shutting down")));
    return result;
  }

  private void startRepair(
      SnapshotRequest request, Verifier verifier, CompletableFuture<Void> result) {
    MemberId peer = request.peer();
    Optional<OutgoingSnapshot> snapshot =
        snapshots.reserve(request).filter(reserved -> !reserved.isBeingSentTo(peer));
    if (snapshot.isEmpty()) {
      result.completeExceptionally(new IOException("no suitable snapshot is available"));
      return;
    }
    snapshot.get().startTransfer(peer);
    try {
      streams.execute(() -> streamRepair(snapshot.get(), peer, verifier, result));
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(e);
    }
  }

  private void streamRepair(
      OutgoingSnapshot snapshot, MemberId peer, Verifier verifier, CompletableFuture<Void> result) {
    long term;
    try {
      term = verifier.verify(snapshot.directory(), snapshot.index());
    } catch (IOException | RuntimeException e) {
      submit(() -> snapshot.finishTransfer(peer), () -> {}); // not worth keeping for a retry
      result.completeExceptionally(e);
      return;
    }
    try {
      stream(
          snapshot,
          Kind.REPAIR,
          new Envelope(snapshots.self(), peer, term, new SnapshotOffer(snapshot.metadata())));
      submit(() -> release(snapshot, peer, Delivery.DELIVERED), () -> {});
      result.complete(null);
    } catch (IOException | RuntimeException e) {
      submit(() -> release(snapshot, peer, Delivery.FAILED), () -> {});
      result.completeExceptionally(e);
    }
  }

  private void submit(Runnable task, Runnable onRejected) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException e) {
      onRejected.run();
    }
  }

  private void prepare(MemberId peer) {
    SnapshotRequest request = pendingRequests.remove(peer);
    if (request != null && !isBackingOff(peer)) {
      snapshots
          .reserve(request)
          .ifPresent(snapshot -> core.snapshotReady(peer, request.term(), snapshot.metadata()));
    }
  }

  private boolean isBackingOff(MemberId peer) {
    Long failedAtNanos = lastFailureNanos.get(peer);
    return failedAtNanos != null
        && nanoClock.getAsLong() - failedAtNanos < limits.retryBackoff().toNanos();
  }

  private void startStream(Envelope offer) {
    Optional<OutgoingSnapshot> snapshot =
        snapshots.findReserved(offer.to(), snapshotMetadata(offer));
    if (snapshot.isEmpty()) {
      report(offer, Delivery.FAILED);
      return;
    }
    snapshot.get().startTransfer(offer.to());
    try {
      streams.execute(() -> streamOffer(snapshot.get(), offer));
    } catch (RejectedExecutionException e) {
      onStreamFinished(snapshot.get(), offer, Delivery.FAILED);
    }
  }

  private void streamOffer(OutgoingSnapshot snapshot, Envelope offer) {
    Delivery delivery = Delivery.FAILED;
    try {
      stream(snapshot, Kind.CATCH_UP, offer);
      delivery = Delivery.DELIVERED;
    } catch (IOException | RuntimeException ignored) {
      // It has been logged, and the core retries.
    } finally {
      onStreamFinished(snapshot, offer, delivery);
    }
  }

  private void stream(OutgoingSnapshot snapshot, Kind kind, Envelope offer) throws IOException {
    long startNanos = nanoClock.getAsLong();
    Delivery delivery = Delivery.FAILED;
    listener.onSendStarted(offer.to());
    try {
      send(snapshot, kind, offer);
      delivery = Delivery.DELIVERED;
      log(LOG.atInfo(), snapshot, offer).log("sent snapshot");
    } catch (IOException | RuntimeException e) {
      log(LOG.atWarn(), snapshot, offer).addKeyValue("reason", e).log("failed to send snapshot");
      throw e;
    } finally {
      listener.onSendFinished(offer.to(), delivery, nanoClock.getAsLong() - startNanos);
    }
  }

  private static LoggingEventBuilder log(
      LoggingEventBuilder event, OutgoingSnapshot snapshot, Envelope offer) {
    return event.addKeyValue("peer", offer.to()).addKeyValue("entry", snapshot.metadata().id());
  }

  private void send(OutgoingSnapshot snapshot, Kind kind, Envelope offer) throws IOException {
    log(LOG.atInfo(), snapshot, offer).log("sending snapshot");
    try (SnapshotConnection connection = connector.open(offer.to())) {
      OutgoingStream stream =
          new OutgoingStream(
              snapshot,
              connection,
              limits.chunkBytes(),
              rateLimiter,
              duration -> snapshots.peers().hasBeenUpFor(offer.to(), duration),
              nanoClock);
      openConnections.add(connection);
      try {
        if (isClosed) {
          throw new IOException("this member is shutting down");
        }
        stream.run(kind, offer);
      } catch (IOException e) {
        if (stream.receiverLacksSpace()) {
          submit(() -> snapshots.onNoSpace(offer.to()), () -> {});
        }
        if (stream.mayBeCorrupt() && !isClosed) {
          snapshots.verify(snapshot); // otherwise a corrupt file would be resent forever
        }
        throw e;
      } finally {
        openConnections.remove(connection);
      }
    }
  }

  /// Releases the checkpoint before reporting to the core, because the core can request the same
  /// checkpoint again.
  private void onStreamFinished(OutgoingSnapshot snapshot, Envelope offer, Delivery delivery) {
    submit(
        () -> {
          release(snapshot, offer.to(), delivery);
          report(offer, delivery);
          snapshots.sweep();
        },
        () -> report(offer, delivery));
  }

  private void release(OutgoingSnapshot snapshot, MemberId peer, Delivery delivery) {
    long nowNanos = nanoClock.getAsLong();
    snapshot.finishTransfer(peer);
    switch (delivery) {
      case DELIVERED -> {
        lastFailureNanos.remove(peer);
        snapshots.onDelivered(peer);
      }
      case FAILED -> {
        lastFailureNanos.put(peer, nowNanos);
        snapshot.reserveFor(peer, nowNanos + limits.reservationTimeout().toNanos());
        snapshot.onInterrupted(peer, nowNanos + limits.resumeTimeout().toNanos());
        snapshots.peers().onInterrupted(peer, snapshot.index());
      }
    }
  }

  private void report(Envelope offer, Delivery delivery) {
    core.snapshotSent(offer.to(), snapshotMetadata(offer).id().index(), delivery);
  }

  private static SnapshotMetadata snapshotMetadata(Envelope offer) {
    return ((SnapshotOffer) offer.message()).metadata();
  }

  /// Aborts all streams, waits for them, and reports their outcomes. The core must not request any
  /// more snapshots.
  @Override
  public void close() {
    isClosed = true;
    streams.shutdown();
    openConnections.forEach(SnapshotConnection::close);
    streams.close();
    executor.close(); // runs the tasks queued by the streams first
  }
}
