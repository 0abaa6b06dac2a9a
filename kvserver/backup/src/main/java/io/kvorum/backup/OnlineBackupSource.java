package io.kvorum.backup;

import com.google.protobuf.ByteString;
import io.kvorum.common.Digests;
import io.kvorum.common.DiskBudget;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.CheckpointMetadata;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.checkpoint.CheckpointReader;
import io.kvorum.mvcc.checkpoint.CheckpointReader.Spill;
import io.kvorum.mvcc.checkpoint.CheckpointReader.Values;
import io.kvorum.mvcc.checkpoint.IncrementalSync;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.replica.state.ClusterState;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.Objects;
import java.util.concurrent.Semaphore;

/// Writes backups of a live store (decision 18). Thread-safe; the methods block.
///
/// A backup takes two passes. The first only computes the file's header and size, and the second
/// streams the bytes. First passes run one at a time because they may need to sort.
///
/// Backups are taken from a checkpoint, so the store keeps serving and compacting. Files left
/// behind when the process exits are deleted on the next startup.
public final class OnlineBackupSource {
  private static final int CHUNK_BYTES = 256 << 10;

  private final MvccStore store;
  private final Path tempDirectory;
  private final Semaphore permits = new Semaphore(1, true);

  /// @param tempDirectory a directory on the store's disk that is emptied on every startup
  public OnlineBackupSource(MvccStore store, Path tempDirectory) {
    this.store = store;
    this.tempDirectory = tempDirectory;
  }

  /// Receives a backup. An exception from any method aborts the backup.
  public interface Target {
    /// Called periodically, including before [#begin], so that the target can abort.
    void checkAborted() throws IOException;

    /// Called once it is known which state the backup has.
    default void onCheckpoint(CheckpointMetadata checkpoint) {}

    /// Called before the first chunk.
    ///
    /// @param sizeBytes the total size of all chunks
    /// @param version the storage version, such as `3.7.0`; empty until the cluster has one
    default void begin(long sizeBytes, String version) {}

    /// Writes the next chunk: a few hundred KiB, or one page with large values. May block.
    void writeChunk(ByteString chunk) throws IOException;
  }

  /// Durably writes a backup of the latest applied state to `file`, which must not exist. The
  /// digest is appended to the content, as `etcdctl snapshot save` does. Nothing is left behind on
  /// failure.
  public void writeTo(Path file) throws IOException {
    writeTo(file, ByteProgress.IGNORED);
  }

  void writeTo(Path file, ByteProgress progress) throws IOException {
    Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
    TargetDisk disk = new TargetDisk(directory);
    disk.checkUsableSpace(DiskBudget.backupBytes(store.sizeBytes()));
    try (FileChannel channel =
        PrivateFiles.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      try {
        OutputStream out = IncrementalSync.newOutputStream(channel);
        ByteString digest = sendTo(new FileTarget(out, disk, progress));
        digest.writeTo(out);
        out.flush();
        channel.force(true);
        FileOperations.syncDirectory(directory);
      } catch (Throwable failure) {
        Files.delete(file);
        throw failure;
      }
    }
  }

  private record TargetDisk(Path directory) {
    void checkUsableSpace(long requiredBytes) throws IOException {
      long usable = FileOperations.usableBytes(directory);
      if (usable < requiredBytes) {
        throw new IOException(
            "%s has %d bytes available, but a backup requires %d"
                .formatted(directory, usable, requiredBytes));
      }
    }
  }

  private static final class FileTarget implements Target {
    private final OutputStream out;
    private final TargetDisk disk;
    private final ByteProgress progress;
    private long writtenBytes;
    private long totalBytes;

    FileTarget(OutputStream out, TargetDisk disk, ByteProgress progress) {
      this.out = out;
      this.disk = disk;
      this.progress = progress;
    }

    @Override
    public void checkAborted() throws IOException {
      disk.checkUsableSpace(DiskBudget.BACKUP_RESERVE_BYTES);
      progress.report(writtenBytes, totalBytes);
    }

    @Override
    public void begin(long sizeBytes, String version) {
      totalBytes = sizeBytes;
    }

    @Override
    public void writeChunk(ByteString chunk) throws IOException {
      chunk.writeTo(out);
      writtenBytes += chunk.size();
    }
  }

  /// Streams a backup of the latest applied state to `target` and returns its SHA-256.
  public ByteString sendTo(Target target) throws IOException {
    try (Permit permit = new Permit()) {
      checkCanContinue(target, 0);
      Path workDirectory = Files.createTempDirectory(tempDirectory, "backup-");
      try (CheckpointReader checkpoint = createCheckpoint(workDirectory, target)) {
        if (ClusterState.load(checkpoint.metadata()::find).isCopying()) {
          throw new IOException("the standby has no complete copy of its source yet");
        }
        target.onCheckpoint(checkpoint.metadata());
        BoltWriter sizingWriter = new BoltWriter(chunkedStream(target, bytes -> {}));
        BoltWriter.Header header = new BackupWriter(checkpoint, sizingWriter).write(Values.BLANK);
        permit.release(); // the second pass runs at the target's pace
        return send(checkpoint, header, target);
      } finally {
        FileOperations.deleteTree(workDirectory);
      }
    } catch (StorageException | StoreOpenException e) {
      store.onCheckpointFailure(e);
      throw new IOException(e.getMessage(), e);
    }
  }

  private CheckpointReader createCheckpoint(Path workDirectory, Target target) {
    Path directory = workDirectory.resolve("checkpoint");
    store.checkpoint(directory);
    return CheckpointReader.open(
        directory, workDirectory, chooseSpill(), bytes -> checkCanContinue(target, bytes));
  }

  /// Sorting whole records is faster, but only done with space to spare: for them, for a target on
  /// the same disk, and for everything else that the member writes.
  private Spill chooseSpill() {
    long storeBytes = store.sizeBytes();
    long spareBytes =
        FileOperations.usableBytes(tempDirectory)
            - DiskBudget.backgroundBackupReserveBytes(storeBytes);
    return spareBytes >= 2 * storeBytes ? Spill.RECORDS : Spill.KEYS;
  }

  /// A permit to take a checkpoint and run its first pass. The constructor blocks until one is
  /// available.
  private final class Permit implements AutoCloseable {
    private boolean isReleased;

    Permit() throws InterruptedIOException {
      try {
        permits.acquire();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for another backup");
      }
    }

    void release() {
      if (!isReleased) {
        isReleased = true;
        permits.release();
      }
    }

    @Override
    public void close() {
      release();
    }
  }

  private ByteString send(CheckpointReader checkpoint, BoltWriter.Header header, Target target)
      throws IOException {
    MessageDigest sha256 = Digests.sha256();
    OutputStream out =
        chunkedStream(
            target,
            chunk -> {
              sha256.update(chunk.duplicate());
              target.writeChunk(ByteString.copyFrom(chunk));
            });
    BackupWriter writer = new BackupWriter(checkpoint, new BoltWriter(out));
    target.begin(header.fileBytes(), writer.version());
    header.metaPages().writeTo(out);
    if (!writer.write(Values.STORED).equals(header)) {
      throw new IOException("the checkpoint changed during the backup");
    }
    return ByteString.copyFrom(sha256.digest());
  }

  /// Returns a stream that buffers output into chunks and checks before each one whether the backup
  /// can continue.
  private OutputStream chunkedStream(
      Target target, CheckpointReader.IoConsumer<ByteBuffer> ioConsumer) {
    OutputStream checkedStream =
        new OutputStream() {
          @Override
          public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int from, int length) throws IOException {
            checkCanContinue(target, 0);
            ioConsumer.accept(ByteBuffer.wrap(bytes, from, length));
          }
        };
    return new BufferedOutputStream(checkedStream, CHUNK_BYTES);
  }

  /// The store's disk can fill even if the sort writes nothing, because the checkpoint pins files
  /// that the store has deleted.
  private void checkCanContinue(Target target, int spillBytes) throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("interrupted while writing a backup");
    }
    target.checkAborted();
    long requiredBytes = DiskBudget.backupSourceReserveBytes(store.sizeBytes()) + spillBytes;
    long usable = FileOperations.usableBytes(tempDirectory);
    if (usable < requiredBytes) {
      throw new IOException(
          "the data disk has %d bytes available, but a backup requires %d"
              .formatted(usable, requiredBytes));
    }
  }
}
