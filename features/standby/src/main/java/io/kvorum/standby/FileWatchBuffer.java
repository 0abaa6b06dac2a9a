package io.kvorum.standby;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.kvorum.common.DiskBudget;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.proto.etcd.WatchResponse;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A buffer in a temporary file, for a watch that nobody reads while a snapshot is copied. A source
/// cancels a watch that falls behind a compaction, so this never applies backpressure. If the disk
/// runs short, it frees its space instead, and ends the watch.
final class FileWatchBuffer implements WatchBuffer {
  private static final Logger log = LoggerFactory.getLogger(FileWatchBuffer.class);
  private static final String FILE_NAME = "source-events";

  private final Path directory;
  private final FileChannel file;

  /// Reads at the channel's position, which the writes do not use.
  private final InputStream in;

  /// The number of responses that have been written in full, and not yet taken.
  private final AtomicLong available = new AtomicLong();

  FileWatchBuffer(Path directory) {
    this.directory = directory;
    try {
      this.file = PrivateFiles.open(directory.resolve(FILE_NAME), CREATE_NEW, READ, WRITE);
    } catch (IOException e) {
      throw stall(e);
    }
    this.in = new BufferedInputStream(Channels.newInputStream(file));
  }

  @Override
  public void add(WatchResponse response) {
    try {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      response.writeDelimitedTo(bytes);
      if (FileOperations.usableBytes(directory) < bytes.size() + DiskBudget.BACKUP_RESERVE_BYTES) {
        throw new IOException("the disk is nearly full");
      }
      ByteBuffer remaining = ByteBuffer.wrap(bytes.toByteArray());
      for (long end = file.size(); remaining.hasRemaining(); ) {
        end += file.write(remaining, end);
      }
      available.incrementAndGet();
    } catch (IOException e) {
      close();
      throw stall(e);
    }
  }

  /// Never waits.
  @Override
  public List<WatchResponse> take(boolean mayWait) {
    List<WatchResponse> taken = new ArrayList<>();
    try {
      for (int cost = 0; cost < MemoryWatchBuffer.BUFFER_BYTES && available.get() > 0; ) {
        taken.add(WatchResponse.parseDelimitedFrom(in));
        available.decrementAndGet();
        cost += MemoryWatchBuffer.cost(taken.getLast());
      }
    } catch (IOException e) {
      throw stall(e);
    }
    return taken;
  }

  private static StallException stall(IOException cause) {
    return new StallException(
        "cannot keep the source's revisions during the copy: " + ErrorMessages.of(cause));
  }

  @Override
  public void close() {
    try {
      file.close();
      Files.deleteIfExists(directory.resolve(FILE_NAME));
    } catch (IOException e) {
      log.atWarn().addKeyValue("error", e).log("cannot delete a temporary file");
    }
  }
}
