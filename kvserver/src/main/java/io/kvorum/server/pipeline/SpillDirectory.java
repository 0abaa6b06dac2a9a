package io.kvorum.server.pipeline;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.sort.ExternalSorter;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.SparePool;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sorts the responses for which no memory is spare, in temporary files (decision 13).
///
/// The sorter's own file exists only while a thread is sorting. The result stays until its client
/// has read it, so it takes its space from a [SparePool]. Neither touches the disk space that the
/// store needs. A failure of these files fails only the call. Thread-safe.
public final class SpillDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(SpillDirectory.class);

  /// A sort has two buffers, and as many can run as there are threads for reads.
  private static final int BUFFER_BYTES = ExternalSorter.DEFAULT_BUFFER_BYTES / 4;

  /// A result takes its disk space in steps of this size.
  private static final int STEP_BYTES = 64 << 10;

  private final Path directory;
  private final SparePool space;
  private final LongSupplier reserveBytes;
  private final AtomicLong lastFileNumber = new AtomicLong();

  /// The input of a sort.
  @FunctionalInterface
  public interface Rows {
    void addTo(ExternalSorter sorter) throws IOException;
  }

  /// @param directory is emptied when the member starts
  /// @param limitBytes for all results together
  /// @param reserveBytes the free space to leave on the disk
  public SpillDirectory(Path directory, long limitBytes, LongSupplier reserveBytes) {
    this.directory = directory;
    this.space = new SparePool(limitBytes);
    this.reserveBytes = reserveBytes;
  }

  /// Returns a file with the payloads of the first `limit` rows, in the order of their keys. Rows
  /// with equal keys stay in the order in which they were added.
  public SortedFile sort(CallAccount call, Rows rows, boolean isDescending, long limit) {
    SortedFile result = new SortedFile(call);
    boolean isComplete = false;
    try (ExternalSorter sorter =
        new ExternalSorter(newPath(), BUFFER_BYTES, Channels::newOutputStream, this::checkSpace)) {
      if (isDescending) {
        sorter.reverseOrder();
      }
      rows.addTo(sorter);
      result.fill(sorter.sorted(), limit);
      isComplete = true;
      return result;
    } catch (IOException e) {
      throw failure(e);
    } finally {
      if (!isComplete) {
        result.close();
      }
    }
  }

  private Path newPath() {
    return directory.resolve("sort-" + lastFileNumber.incrementAndGet());
  }

  private void checkSpace(int bytes) throws IOException {
    if (FileOperations.usableBytes(directory) < bytes + reserveBytes.getAsLong()) {
      throw new IOException("too little disk space is free");
    }
  }

  private static StatusRuntimeException failure(IOException cause) {
    return Status.RESOURCE_EXHAUSTED
        .withDescription(
            "kvorum: cannot sort the response in a file: %s; use a limit"
                .formatted(ErrorMessages.of(cause)))
        .asRuntimeException();
  }

  /// The result of a sort. It is open only during a read, because thousands of slow clients would
  /// otherwise use up the file descriptors. Not thread-safe.
  public final class SortedFile {
    private final Path path = newPath();
    private final SparePool.Grant grant;
    private long sizeBytes;

    private SortedFile(CallAccount call) {
      this.grant = space.open(call);
    }

    private void fill(ExternalSorter.Merge rows, long limit) throws IOException {
      try (OutputStream out =
          new BufferedOutputStream(
              Channels.newOutputStream(
                  PrivateFiles.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)),
              STEP_BYTES)) {
        long grantedBytes = 0;
        for (long count = 0; count < limit; count++) {
          ExternalSorter.Row row = rows.next();
          if (row == null) {
            return;
          }
          sizeBytes += row.payload().length;
          if (sizeBytes > grantedBytes) {
            checkSpace(row.payload().length + STEP_BYTES);
            grantedBytes = grant.resize(sizeBytes + STEP_BYTES);
          }
          if (sizeBytes > grantedBytes) {
            throw GrpcErrors.TOO_MANY_REQUESTS.asRuntimeException();
          }
          out.write(row.payload());
        }
      }
    }

    public long sizeBytes() {
      return sizeBytes;
    }

    /// Returns `maxBytes` from `position` on, or as many as there are.
    public ByteBuffer read(long position, int maxBytes) {
      ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(maxBytes, sizeBytes - position));
      try (FileChannel file = FileChannel.open(path)) {
        while (bytes.hasRemaining()) {
          if (file.read(bytes, position + bytes.position()) < 0) {
            throw new EOFException("the file is too short");
          }
        }
      } catch (IOException e) {
        throw failure(e);
      }
      return bytes.flip();
    }

    /// Deletes the file.
    public void close() {
      try {
        Files.deleteIfExists(path);
      } catch (IOException e) {
        LOG.atWarn()
            .addKeyValue("error", ErrorMessages.of(e))
            .log("cannot delete a sorted response");
      }
      grant.release();
    }
  }
}
