package io.kvorum.backup;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.checkpoint.LargeFile;
import io.kvorum.mvcc.checkpoint.StoreCheckpoint;
import io.kvorum.mvcc.rocks.StorageFailure;
import io.kvorum.mvcc.rocks.StoreUnusable;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.PrivateFiles;
import io.kvorum.raft.snapshot.SnapshotFolder;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Objects;
import java.util.concurrent.Semaphore;

/// Writes backups of a store that is in use (decision 36). Safe for any thread that may block.
///
/// Each backup is made twice. The first pass only finds out how the file begins and how large it
/// is, and the second one passes its bytes on. One first pass runs at a time, because it may have
/// to sort.
///
/// A backup is made from a checkpoint, so the store goes on serving and compacting meanwhile. What
/// the end of the process leaves behind is deleted when the member starts again.
public final class StoreBackups implements BackupSource {
  /// A backup never takes the last free bytes of a disk. The log needs them, and a member whose log
  /// cannot grow ends.
  private static final long RESERVED_BYTES = 256L << 20;

  private static final int PIECE_BYTES = 256 << 10;

  private final MvccStore store;
  private final Path temporary;
  private final Semaphore turns = new Semaphore(1, true);

  /// @param temporary a directory on the disk of the store, which is emptied at each start
  public StoreBackups(MvccStore store, Path temporary) {
    this.store = store;
    this.temporary = temporary;
  }

  /// Receives a backup. An exception from any method ends the backup.
  public interface Target {
    /// Is called from time to time, also before [#begin], so that the target can give up.
    void check() throws IOException;

    /// Is called before the first piece.
    ///
    /// @param sizeBytes the size of all pieces together
    /// @param version of the storage format, such as `3.7.0`; empty until the cluster has one
    default void begin(long sizeBytes, String version) {}

    /// Takes the next few hundred KiB, or a page with large values. It may block.
    void take(ByteString piece) throws IOException;
  }

  @Override
  public void writeTo(Path file) throws IOException {
    Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
    TargetDisk disk = new TargetDisk(directory, Files.getFileStore(directory));
    disk.requireRoom(neededBytes());
    try (FileChannel channel =
        PrivateFiles.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      try {
        OutputStream out = LargeFile.output(channel);
        ByteString digest = sendTo(new FileTarget(out, disk));
        digest.writeTo(out);
        out.flush();
        channel.force(true);
        DirectoryFiles.at(directory).forceDirectory();
      } catch (Throwable failure) {
        Files.delete(file);
        throw failure;
      }
    }
  }

  private record TargetDisk(Path directory, FileStore disk) {
    void requireRoom(long neededBytes) throws IOException {
      long usable = disk.getUsableSpace();
      if (usable < neededBytes) {
        throw new BackupDiskFull(
            "%s has %d bytes left, and a backup needs %d".formatted(directory, usable, neededBytes),
            neededBytes - usable);
      }
    }
  }

  private record FileTarget(OutputStream out, TargetDisk disk) implements Target {
    @Override
    public void check() throws IOException {
      disk.requireRoom(RESERVED_BYTES);
    }

    @Override
    public void take(ByteString piece) throws IOException {
      piece.writeTo(out);
    }
  }

  /// Gives a backup of the newest applied state to `target`, and returns its SHA-256.
  public ByteString sendTo(Target target) throws IOException {
    try (Turn turn = new Turn()) {
      target.check();
      requireRoom(Files.getFileStore(temporary), neededBytes());
      Path place = Files.createTempDirectory(temporary, "backup-");
      try (StoreCheckpoint checkpoint = checkpointIn(place)) {
        BoltWriter nowhere = new BoltWriter(pieces(target, bytes -> {}));
        BoltWriter.Head head = new BackupContent(checkpoint, nowhere).write();
        turn.end(); // the target decides how long the rest takes
        return send(checkpoint, head, target);
      } finally {
        SnapshotFolder.deleteTree(place);
      }
    } catch (StorageFailure | StoreUnusable e) {
      store.checkpointFailed(e);
      throw new IOException(e.getMessage(), e);
    }
  }

  private StoreCheckpoint checkpointIn(Path place) {
    Path directory = place.resolve("checkpoint");
    store.checkpoint(directory);
    return StoreCheckpoint.open(directory, place);
  }

  /// The right to take a checkpoint and make its first pass. The constructor waits for it.
  private final class Turn implements AutoCloseable {
    private boolean hasEnded;

    Turn() throws InterruptedIOException {
      try {
        turns.acquire();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for another backup");
      }
    }

    void end() {
      if (!hasEnded) {
        hasEnded = true;
        turns.release();
      }
    }

    @Override
    public void close() {
      end();
    }
  }

  private ByteString send(StoreCheckpoint checkpoint, BoltWriter.Head head, Target target)
      throws IOException {
    MessageDigest sha256 = sha256();
    OutputStream out =
        pieces(
            target,
            piece -> {
              sha256.update(piece.duplicate());
              target.take(ByteString.copyFrom(piece));
            });
    BackupContent content = new BackupContent(checkpoint, new BoltWriter(out));
    target.begin(head.fileBytes(), content.version());
    head.metaPages().writeTo(out);
    if (!content.write().equals(head)) {
      throw new IOException("the checkpoint has changed while the backup was made");
    }
    return ByteString.copyFrom(sha256.digest());
  }

  /// Returns a stream that collects pieces, and checks before each whether the backup may go on.
  private OutputStream pieces(Target target, StoreCheckpoint.Receiver<ByteBuffer> receiver)
      throws IOException {
    FileStore disk = Files.getFileStore(temporary);
    OutputStream checked =
        new OutputStream() {
          @Override
          public void write(int single) throws IOException {
            write(new byte[] {(byte) single}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int from, int length) throws IOException {
            if (Thread.currentThread().isInterrupted()) {
              throw new InterruptedIOException("interrupted while making a backup");
            }
            target.check();
            requireRoom(disk, RESERVED_BYTES); // the checkpoint keeps files that the store deleted
            receiver.take(ByteBuffer.wrap(bytes, from, length));
          }
        };
    return new BufferedOutputStream(checked, PIECE_BYTES);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }

  /// The size that quotas count is about that of the file, and of what has to be sorted for it.
  private long neededBytes() {
    return store.sizeBytes() + RESERVED_BYTES;
  }

  /// Checks the disk of the store. Deleting older backups is no remedy for a failure here.
  private static void requireRoom(FileStore disk, long neededBytes) throws IOException {
    long usable = disk.getUsableSpace();
    if (usable < neededBytes) {
      throw new IOException(
          "the disk of the store has %d bytes left, and a backup needs %d"
              .formatted(usable, neededBytes));
    }
  }
}
