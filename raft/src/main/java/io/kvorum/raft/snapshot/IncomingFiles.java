package io.kvorum.raft.snapshot;

import io.kvorum.raft.log.LogFile;
import io.kvorum.raft.log.LogFiles;
import io.kvorum.raft.snapshot.SnapshotMessage.Begin;
import io.kvorum.raft.snapshot.SnapshotMessage.Chunk;
import io.kvorum.raft.snapshot.SnapshotMessage.FileEnd;
import io.kvorum.raft.snapshot.SnapshotMessage.Resume;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Writes the files of one incoming snapshot. A file is complete once it is verified and durable,
/// and only then gets its name, so that it survives a disconnect or a restart. Each file is synced
/// while the next one is being received. Not thread-safe.
final class IncomingFiles {
  private final LogFiles directory;
  private final Begin begin;
  private final Executor syncExecutor;
  private final BitSet completedFiles = new BitSet();
  private @Nullable OpenFile currentFile;
  private Optional<PendingSync> pendingSync = Optional.empty();

  /// An in-progress fsync.
  private record PendingSync(int number, FutureTask<Void> task) {}

  /// The file being received.
  private static final class OpenFile {
    final int number;
    final LogFile file;
    final CRC32C crc = new CRC32C();
    long writtenBytes;

    OpenFile(int number, LogFile file) {
      this.number = number;
      this.file = file;
    }
  }

  /// @param directory must be empty, or have files of the same snapshot; see [#recover]
  /// @param syncExecutor runs the fsyncs, one file at a time
  IncomingFiles(LogFiles directory, Begin begin, Executor syncExecutor) {
    this.directory = directory;
    this.begin = begin;
    this.syncExecutor = syncExecutor;
  }

  /// Takes over the files that earlier attempts have completed, and deletes their partial ones.
  void recover() throws IOException {
    Set<String> names = new TreeSet<>(directory.list());
    for (int file = 0; file < begin.files().size(); file++) {
      completedFiles.set(file, names.contains(begin.files().get(file).name()));
      if (names.contains(partialName(file))) {
        directory.delete(partialName(file));
      }
    }
  }

  /// No file of a snapshot starts with a dot.
  private static String partialName(int file) {
    return ".partial-" + file;
  }

  Resume progress() {
    return new Resume(completedFiles.stream().boxed().toList());
  }

  boolean isComplete() {
    return completedFiles.cardinality() == begin.files().size();
  }

  /// Whether all bytes have been received. The last file might not be durable yet.
  boolean hasAllBytes() {
    return completedFiles.cardinality() + (pendingSync.isPresent() ? 1 : 0) == begin.files().size();
  }

  /// The total size of the incomplete files.
  long missingBytes() {
    long missing = 0;
    for (int file = 0; file < begin.files().size(); file++) {
      missing += completedFiles.get(file) ? 0 : begin.files().get(file).sizeBytes();
    }
    return missing;
  }

  /// @throws IOException if the chunk is corrupt or out of order, or on a disk error
  void write(Chunk chunk) throws IOException {
    OpenFile target = getOrOpenFile(chunk.file());
    long end = target.writtenBytes + chunk.bytes().size();
    if (chunk.offset() != target.writtenBytes
        || end > begin.files().get(chunk.file()).sizeBytes()) {
      throw new IOException(
          "unexpected chunk [%d, %d) for file %d at offset %d"
              .formatted(chunk.offset(), end, chunk.file(), target.writtenBytes));
    }
    if (!chunk.hasValidChecksum()) {
      throw new IOException(
          "chunk at offset %d of file %d is corrupt".formatted(target.writtenBytes, target.number));
    }
    ByteBuffer bytes = chunk.bytes().asReadOnlyByteBuffer();
    target.crc.update(bytes.duplicate());
    target.file.writeFully(bytes, target.writtenBytes);
    target.writtenBytes = end;
  }

  /// Verifies a fully received file and starts syncing it once the previous file is durable.
  ///
  /// @throws IOException if data is missing or corrupt, or on a disk error
  void finishFile(FileEnd end) throws IOException {
    OpenFile target = getOrOpenFile(end.file());
    if (target.writtenBytes != begin.files().get(end.file()).sizeBytes()) {
      throw new IOException(
          "file %d is truncated at offset %d".formatted(end.file(), target.writtenBytes));
    }
    if ((int) target.crc.getValue() != end.checksum()) {
      throw new IOException("checksum mismatch in file %d".formatted(end.file()));
    }
    awaitSync();
    currentFile = null;
    FutureTask<Void> task =
        new FutureTask<>(() -> {
          try (LogFile file = target.file) {
            file.forceAll();
          }
          return null;
        });
    pendingSync = Optional.of(new PendingSync(target.number, task));
    syncExecutor.execute(task);
  }

  /// Waits until every received file is durable, and therefore complete.
  ///
  /// @throws IOException on a disk error
  void awaitSync() throws IOException {
    if (pendingSync.isEmpty()) {
      return;
    }
    PendingSync last = pendingSync.get();
    try {
      last.task().get();
      directory.rename(partialName(last.number()), begin.files().get(last.number()).name());
      completedFiles.set(last.number());
    } catch (ExecutionException e) {
      directory.delete(partialName(last.number()));
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw (IOException) new InterruptedIOException().initCause(e);
    } finally {
      pendingSync = Optional.empty();
    }
  }

  private OpenFile getOrOpenFile(int file) throws IOException {
    if (currentFile == null) {
      if (file < 0 || file >= begin.files().size() || isReceived(file)) {
        throw new IOException("unexpected file %d of %d".formatted(file, begin.files().size()));
      }
      currentFile = new OpenFile(file, directory.create(partialName(file)));
    }
    if (currentFile.number != file) {
      throw new IOException(
          "file %d started before file %d was complete".formatted(file, currentFile.number));
    }
    return currentFile;
  }

  private boolean isReceived(int file) {
    return completedFiles.get(file) || pendingSync.filter(it -> it.number() == file).isPresent();
  }

  /// Deletes the partially received file after a disconnect.
  void discardPartialFile() throws IOException {
    try {
      awaitSync();
    } finally {
      if (currentFile != null) {
        OpenFile partial = currentFile;
        currentFile = null;
        partial.file.close();
        directory.delete(partialName(partial.number));
      }
    }
  }
}
