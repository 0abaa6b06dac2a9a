package io.kvorum.raft.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.common.Threads;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.snapshot.SnapshotMessage.Begin;
import io.kvorum.raft.snapshot.SnapshotMessage.Chunk;
import io.kvorum.raft.snapshot.SnapshotMessage.FileEnd;
import io.kvorum.raft.snapshot.SnapshotMessage.Kind;
import io.kvorum.raft.snapshot.SnapshotMessage.Result;
import io.kvorum.raft.snapshot.SnapshotMessage.Result.Outcome;
import io.kvorum.raft.snapshot.SnapshotMessage.Resume;
import io.kvorum.raft.snapshot.SnapshotProgress.Phase;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Receives snapshots one at a time, writing each to disk and notifying the core when it is
/// complete.
///
/// A stream with the same or a higher term preempts the current one, whose connection may have
/// failed silently. A stream with a lower term is rejected. Each connection has a dedicated thread,
/// and the thread of the active session owns the incoming files.
public final class SnapshotReceiver implements SnapshotConnectionHandler, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotReceiver.class);

  private final MemberId self;
  private final Kind kind;
  private final SnapshotDirectory directory;
  private final SnapshotTarget store;
  private final Predicate<Envelope> core;
  private final SnapshotTransferListener listener;
  private final LongSupplier nanoClock;
  private final ExecutorService syncExecutor =
      Executors.newCachedThreadPool(Threads.poolFactory("snapshot-sync"));
  private final Object lock = new Object();

  @GuardedBy("lock")
  private @Nullable Session current;

  @GuardedBy("lock")
  private boolean isClosed;

  // Written by the active session's thread.
  private volatile Optional<SnapshotProgress> progress = Optional.empty();

  /// The one connection that is currently allowed to receive.
  private record Session(long term, SnapshotConnection connection) {}

  /// @param kind the only kind of snapshot to accept
  /// @param core receives an offer once its files are complete and durable; returns false if
  ///   overloaded
  public SnapshotReceiver(
      MemberId self,
      Kind kind,
      SnapshotDirectory directory,
      SnapshotTarget store,
      Predicate<Envelope> core,
      SnapshotTransferListener listener,
      LongSupplier nanoClock) {
    this.self = self;
    this.kind = kind;
    this.directory = directory;
    this.store = store;
    this.core = core;
    this.listener = listener;
    this.nanoClock = nanoClock;
  }

  /// Returns how far the latest transfer has come, unless it is complete or no longer needed.
  public Optional<SnapshotProgress> progress() {
    return progress.filter(latest -> latest.index() > store.appliedIndex());
  }

  private void setProgress(Phase phase, Begin begin, long missingBytes) {
    long totalBytes = begin.sizeBytes();
    long index = begin.metadata().id().index();
    progress =
        Optional.of(new SnapshotProgress(phase, index, totalBytes - missingBytes, totalBytes));
  }

  @Override
  public void serve(MemberId peer, SnapshotConnection connection) {
    try (connection) {
      if (!(connection.receive() instanceof Begin begin)) {
        throw new IOException("the stream did not start with a snapshot offer");
      }
      Optional<String> rejection =
          validateOffer(peer, begin).or(() -> acquireSession(begin, connection));
      if (rejection.isPresent()) {
        reject(peer, connection, rejection.get());
        return;
      }
      try {
        receive(peer, begin, connection);
      } finally {
        releaseSession();
      }
    } catch (FileSystemException e) {
      store.onDiskFailure(e);
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("peer", peer)
          .addKeyValue("reason", e)
          .log("failed to receive snapshot");
    }
  }

  /// Returns the reason to reject the snapshot, if any. A configuration that does not include this
  /// member would remove it from its own group (raft-S2).
  private Optional<String> validateOffer(MemberId peer, Begin begin) {
    Envelope offer = begin.offer();
    if (!offer.from().equals(peer) || !offer.to().equals(self)) {
      return Optional.of("the offer has the wrong sender or receiver");
    }
    if (begin.kind() != kind) {
      return Optional.of(
          "this member " + (kind == Kind.REPAIR ? "is" : "is not") + " being repaired");
    }
    return begin.metadata().configuration().members().contains(self)
        ? Optional.empty()
        : Optional.of("the snapshot's configuration does not contain this member");
  }

  /// Waits until this connection becomes the active session, or returns the reason why it cannot.
  private Optional<String> acquireSession(Begin begin, SnapshotConnection connection) {
    Session next = new Session(begin.offer().term(), connection);
    synchronized (lock) {
      while (current != null && !isClosed) {
        if (current.term() > next.term()) {
          return Optional.of("already receiving a snapshot from a higher term");
        }
        current.connection().close();
        try {
          lock.wait();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return Optional.of("interrupted");
        }
      }
      if (isClosed) {
        return Optional.of("this member is shutting down");
      }
      current = next;
      return Optional.empty();
    }
  }

  private void releaseSession() {
    synchronized (lock) {
      current = null;
      lock.notifyAll();
    }
  }

  private void reject(MemberId peer, SnapshotConnection connection, String reason)
      throws IOException {
    LOG.atWarn().addKeyValue("peer", peer).addKeyValue("reason", reason).log("rejected snapshot");
    connection.send(new Result(Outcome.REJECTED, reason));
  }

  private void receive(MemberId peer, Begin begin, SnapshotConnection connection)
      throws IOException {
    long startNanos = nanoClock.getAsLong();
    Delivery delivery = Delivery.FAILED;
    listener.onReceiveStarted(peer);
    try {
      if (hasSnapshot(begin.metadata())) {
        connection.send(new Resume(IntStream.range(0, begin.files().size()).boxed().toList()));
      } else {
        receiveFiles(peer, begin, connection);
      }
      if (core.test(begin.offer())) {
        delivery = Delivery.DELIVERED;
        connection.send(new Result(Outcome.DELIVERED, ""));
      } else {
        reject(peer, connection, "this member is overloaded");
      }
    } finally {
      listener.onReceiveFinished(peer, delivery, nanoClock.getAsLong() - startNanos);
    }
  }

  /// Whether the transfer can be skipped, because the files have already been received or the state
  /// machine has already applied those entries. In the latter case, the core reports its log
  /// position to the sender.
  private boolean hasSnapshot(SnapshotMetadata metadata) {
    return directory.received(metadata.id()).isPresent()
        || store.appliedIndex() >= metadata.id().index();
  }

  private void receiveFiles(MemberId peer, Begin begin, SnapshotConnection connection)
      throws IOException {
    EntryId lastEntry = begin.metadata().id();
    IncomingFiles files = resumeOrCreateFiles(begin, connection);
    LOG.atInfo()
        .addKeyValue("peer", peer)
        .addKeyValue("entry", lastEntry)
        .addKeyValue("bytes", begin.sizeBytes())
        .addKeyValue("missing-bytes", files.missingBytes())
        .log("receiving snapshot");
    try {
      setProgress(Phase.RECEIVING, begin, files.missingBytes());
      connection.send(files.progress());
      long unwrittenBytes = files.missingBytes();
      while (!files.hasAllBytes()) {
        switch (connection.receive()) {
          case Chunk chunk -> {
            // The log and the store share the disk, and a write that fails would stop the member.
            // The sender's next offer is rejected, which makes room.
            if (unwrittenBytes > directory.usableBytes()) {
              throw new IOException("the disk no longer has room for the rest of the snapshot");
            }
            files.write(chunk);
            unwrittenBytes -= chunk.bytes().size();
            progress = progress.map(earlier -> earlier.plus(chunk.bytes().size()));
          }
          case FileEnd end -> files.finishFile(end);
          default -> throw new IOException("unexpected message");
        }
      }
      files.awaitSync();
      setProgress(Phase.VERIFYING, begin, 0);
      store.verify(directory.incoming(), begin.metadata());
    } catch (IOException e) {
      setProgress(Phase.INTERRUPTED, begin, files.missingBytes());
      if (files.isComplete()) {
        progress = Optional.empty();
        directory.deleteIncoming(); // verification failed, so do not resume
      }
      throw e;
    } finally {
      files.discardPartialFile();
    }
    directory.markComplete(lastEntry);
    progress = Optional.empty();
    LOG.atInfo().addKeyValue("peer", peer).addKeyValue("entry", lastEntry).log("received snapshot");
  }

  private IncomingFiles resumeOrCreateFiles(Begin begin, SnapshotConnection connection)
      throws IOException {
    IncomingFiles files = new IncomingFiles(directory.openIncoming(begin), begin, syncExecutor);
    files.recover();
    long shortfallBytes = files.missingBytes() - directory.usableBytes();
    if (shortfallBytes > 0) {
      setProgress(Phase.NO_SPACE, begin, files.missingBytes());
      store.makeRoom(shortfallBytes);
      String reason = Result.NO_SPACE + " of " + files.missingBytes() + " bytes";
      connection.send(new Result(Outcome.REJECTED, reason));
      throw new IOException(reason);
    }
    return files;
  }

  /// Deletes the files of an interrupted transfer, if the state has reached their index by other
  /// means. Does not wait for a transfer.
  public void discardUpTo(long index) throws IOException {
    synchronized (lock) {
      if (current == null && directory.incomingIndex().orElse(Long.MAX_VALUE) <= index) {
        directory.deleteIncoming();
      }
    }
  }

  /// Aborts the current stream and waits for it to stop.
  @Override
  public void close() {
    boolean wasInterrupted = false;
    synchronized (lock) {
      isClosed = true;
      while (current != null) {
        current.connection().close();
        try {
          lock.wait();
        } catch (InterruptedException e) {
          wasInterrupted = true;
        }
      }
    }
    syncExecutor.close();
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
