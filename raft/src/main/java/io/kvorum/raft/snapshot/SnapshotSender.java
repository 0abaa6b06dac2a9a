package io.kvorum.raft.snapshot;

import io.kvorum.raft.Envelope;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.Ready.SnapshotWanted;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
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
/// thread. The `raft` thread calls [#wanted] and [#offer], which never block.
public final class SnapshotSender implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);
  private static final long SWEEP_MILLIS = 1_000;

  private final OutgoingSnapshots snapshots;
  private final SnapshotNetwork network;
  private final Reports core;
  private final SnapshotMeter meter;
  private final SnapshotLimits limits;
  private final LongSupplier nanoClock;
  private final Pace pace;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("snapshots").daemon(true).factory());
  private final ExecutorService streams =
      Executors.newCachedThreadPool(
          Thread.ofPlatform().name("snapshot-out-", 0).daemon(true).factory());
  private final Map<MemberId, Long> refusedNanos = new TreeMap<>(); // `snapshots` thread only

  // Accessed from any thread.
  private final Map<MemberId, SnapshotWanted> asked = new ConcurrentHashMap<>();
  private final Set<SnapshotConnection> open = ConcurrentHashMap.newKeySet();
  private volatile boolean isClosed;

  /// Receives results on behalf of the core. Methods must not block.
  public interface Reports {
    /// Completes a snapshot request; see `Input.SnapshotReady`.
    void snapshotReady(MemberId peer, long term, SnapshotMarker marker);

    /// Called once per offer, when its stream finishes; see `Input.SnapshotSent`.
    void snapshotSent(MemberId peer, long index, Delivery delivery);
  }

  /// @param snapshots the sender takes ownership of it
  public SnapshotSender(
      OutgoingSnapshots snapshots,
      SnapshotNetwork network,
      Reports core,
      SnapshotMeter meter,
      SnapshotLimits limits,
      LongSupplier nanoClock) {
    this.snapshots = snapshots;
    this.network = network;
    this.core = core;
    this.meter = meter;
    this.limits = limits;
    this.nanoClock = nanoClock;
    this.pace = new Pace(limits.bytesPerSecond(), nanoClock);
    var unused =
        thread.scheduleWithFixedDelay(
            snapshots::sweep, SWEEP_MILLIS, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
  }

  /// Prepares a snapshot for a follower that needs entries already dropped from the log. The core
  /// is notified once a checkpoint is ready; if none can be created, it gets no response and
  /// repeats the request. Never blocks.
  public void wanted(SnapshotWanted wanted) {
    if (asked.put(wanted.peer(), wanted) == null) {
      handOver(() -> prepare(wanted.peer()), () -> asked.remove(wanted.peer()));
    }
  }

  /// Streams a snapshot's files to a follower, followed by the core's offer. Never blocks.
  public void offer(Envelope offer) {
    handOver(() -> begin(offer), () -> report(offer, Delivery.FAILED));
  }

  private void handOver(Runnable task, Runnable otherwise) {
    try {
      thread.execute(task);
    } catch (RejectedExecutionException e) {
      otherwise.run();
    }
  }

  private void prepare(MemberId peer) {
    SnapshotWanted wanted = asked.remove(peer);
    if (wanted != null && !hasRefusedLately(peer)) {
      snapshots
          .promise(wanted)
          .ifPresent(snapshot -> core.snapshotReady(peer, wanted.term(), snapshot.marker()));
    }
  }

  private boolean hasRefusedLately(MemberId peer) {
    Long since = refusedNanos.get(peer);
    return since != null && nanoClock.getAsLong() - since < limits.retry().toNanos();
  }

  private void begin(Envelope offer) {
    Optional<OutgoingSnapshot> snapshot = snapshots.promised(offer.to(), markerOf(offer));
    if (snapshot.isEmpty()) {
      report(offer, Delivery.FAILED);
      return;
    }
    snapshot.get().begin(offer.to());
    try {
      streams.execute(() -> stream(snapshot.get(), offer));
    } catch (RejectedExecutionException e) {
      ended(snapshot.get(), offer, Delivery.FAILED);
    }
  }

  private void stream(OutgoingSnapshot snapshot, Envelope offer) {
    long startNanos = nanoClock.getAsLong();
    Delivery delivery = Delivery.FAILED;
    meter.sending(offer.to());
    try {
      send(snapshot, offer);
      delivery = Delivery.DELIVERED;
      log(LOG.atInfo(), snapshot, offer).log("sent snapshot");
    } catch (IOException | RuntimeException e) {
      log(LOG.atWarn(), snapshot, offer).addKeyValue("reason", e).log("could not send snapshot");
    } finally {
      meter.sent(offer.to(), delivery, nanoClock.getAsLong() - startNanos);
      ended(snapshot, offer, delivery);
    }
  }

  private static LoggingEventBuilder log(
      LoggingEventBuilder line, OutgoingSnapshot snapshot, Envelope offer) {
    return line.addKeyValue("peer", offer.to()).addKeyValue("entry", snapshot.marker().id());
  }

  private void send(OutgoingSnapshot snapshot, Envelope offer) throws IOException {
    log(LOG.atInfo(), snapshot, offer).log("sending snapshot");
    try (SnapshotConnection connection = network.open(offer.to())) {
      OutgoingStream stream = new OutgoingStream(snapshot, connection, limits.chunkBytes(), pace);
      open.add(connection);
      try {
        if (isClosed) {
          throw new IOException("this member is shutting down");
        }
        stream.run(offer);
      } catch (IOException e) {
        if (stream.areFilesSuspect() && !isClosed) {
          snapshots.verify(snapshot); // otherwise a corrupt file is resent forever
        }
        throw e;
      } finally {
        open.remove(connection);
      }
    }
  }

  /// Releases the checkpoint before reporting to the core, because the core can request the same
  /// checkpoint again.
  private void ended(OutgoingSnapshot snapshot, Envelope offer, Delivery delivery) {
    handOver(
        () -> {
          long nowNanos = nanoClock.getAsLong();
          snapshot.end(offer.to());
          switch (delivery) {
            case DELIVERED -> refusedNanos.remove(offer.to());
            case FAILED -> {
              refusedNanos.put(offer.to(), nowNanos);
              snapshot.keepFor(offer.to(), nowNanos + limits.resume().toNanos());
            }
          }
          report(offer, delivery);
          snapshots.sweep();
        },
        () -> report(offer, delivery));
  }

  private void report(Envelope offer, Delivery delivery) {
    core.snapshotSent(offer.to(), markerOf(offer).id().index(), delivery);
  }

  private static SnapshotMarker markerOf(Envelope offer) {
    return ((SnapshotOffer) offer.message()).marker();
  }

  /// Aborts all streams, waits for them, and reports their outcomes. The core must not request any
  /// more snapshots.
  @Override
  public void close() {
    isClosed = true;
    streams.shutdown();
    open.forEach(SnapshotConnection::close);
    streams.close();
    thread.close(); // runs the tasks queued by the streams first
  }
}
