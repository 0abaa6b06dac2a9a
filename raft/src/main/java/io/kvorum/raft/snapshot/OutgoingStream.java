package io.kvorum.raft.snapshot;

import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.snapshot.SnapshotMessage.Begin;
import io.kvorum.raft.snapshot.SnapshotMessage.Chunk;
import io.kvorum.raft.snapshot.SnapshotMessage.FileEnd;
import io.kvorum.raft.snapshot.SnapshotMessage.Result;
import io.kvorum.raft.snapshot.SnapshotMessage.Resume;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.zip.CRC32C;

/// Sends one snapshot over one connection, from the initial message to the receiver's final
/// response. Not thread-safe.
final class OutgoingStream {
  private final OutgoingSnapshot snapshot;
  private final SnapshotConnection connection;
  private final ByteBuffer buffer; // holds one chunk
  private final SnapshotRateLimiter rateLimiter;
  private final Predicate<Duration> hasReceiverBeenUpFor;
  private final LongSupplier nanoClock;
  private boolean mayBeCorrupt;
  private boolean receiverLacksSpace;

  OutgoingStream(
      OutgoingSnapshot snapshot,
      SnapshotConnection connection,
      int chunkBytes,
      SnapshotRateLimiter rateLimiter,
      Predicate<Duration> hasReceiverBeenUpFor,
      LongSupplier nanoClock) {
    this.snapshot = snapshot;
    this.connection = connection;
    this.buffer = ByteBuffer.allocateDirect(chunkBytes);
    this.rateLimiter = rateLimiter;
    this.hasReceiverBeenUpFor = hasReceiverBeenUpFor;
    this.nanoClock = nanoClock;
  }

  /// Sends the files that the receiver is missing and returns once the receiver's core has been
  /// notified.
  ///
  /// @throws IOException if the snapshot could not be delivered
  void run(SnapshotMessage.Kind kind, Envelope offer) throws IOException {
    connection.send(new Begin(kind, offer, snapshot.id(), snapshot.files()));
    Set<Integer> completedFiles =
        switch (awaitResponse()) {
          case Resume(var files) -> new HashSet<>(files); // never iterated
          case Result result -> {
            receiverLacksSpace = result.reason().startsWith(Result.NO_SPACE);
            throw rejectedException(result);
          }
          default -> throw unexpectedMessage();
        };
    for (int file = 0; file < snapshot.files().size(); file++) {
      if (!completedFiles.contains(file)) {
        send(file);
      }
      snapshot.onFilesSent(offer.to(), file + 1);
    }
    mayBeCorrupt = true;
    switch (awaitResponse()) {
      case Result result -> {
        if (result.outcome() != Result.Outcome.DELIVERED) {
          throw rejectedException(result);
        }
      }
      default -> throw unexpectedMessage();
    }
  }

  /// Waits for as long as the receiver stays connected. Before it responds, it may have to delete
  /// or verify a whole store.
  private SnapshotMessage awaitResponse() throws IOException {
    while (true) {
      long startNanos = nanoClock.getAsLong();
      try {
        return connection.receive();
      } catch (SocketTimeoutException e) {
        if (!hasReceiverBeenUpFor.test(Duration.ofNanos(nanoClock.getAsLong() - startNanos))) {
          mayBeCorrupt = false;
          throw e;
        }
      }
    }
  }

  /// Whether a failure of [#run] may have been caused by corrupt files: either they could not be
  /// read, or the receiver rejected them after receiving all of them.
  boolean mayBeCorrupt() {
    return mayBeCorrupt;
  }

  /// Whether [#run] has failed because the receiver has no room for the files.
  boolean receiverLacksSpace() {
    return receiverLacksSpace;
  }

  private void send(int fileIndex) throws IOException {
    mayBeCorrupt = true;
    SnapshotFile file = snapshot.files().get(fileIndex);
    CRC32C crc = new CRC32C();
    try (FileChannel channel = FileChannel.open(snapshot.directory().resolve(file.name()))) {
      long offset = 0;
      while (offset < file.sizeBytes()) {
        buffer.clear().limit((int) Math.min(buffer.capacity(), file.sizeBytes() - offset));
        if (channel.read(buffer) < 0) {
          throw new IOException(file.name() + " is truncated at offset " + offset);
        }
        buffer.flip();
        crc.update(buffer.duplicate());
        rateLimiter.acquire(buffer.remaining());
        transmit(Chunk.of(fileIndex, offset, UnsafeByteOperations.unsafeWrap(buffer)));
        offset += buffer.remaining();
      }
    }
    transmit(new FileEnd(fileIndex, (int) crc.getValue()));
  }

  private void transmit(SnapshotMessage message) throws IOException {
    try {
      connection.send(message);
    } catch (IOException e) {
      mayBeCorrupt = false;
      throw e;
    }
  }

  private static IOException rejectedException(Result result) {
    return new IOException("the receiver rejected the snapshot: " + result.reason());
  }

  private static IOException unexpectedMessage() {
    return new IOException("unexpected message");
  }
}
