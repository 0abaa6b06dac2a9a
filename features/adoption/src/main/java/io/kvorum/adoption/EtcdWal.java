package io.kvorum.adoption;

import io.kvorum.adoption.WalSummary.WalEntry;
import io.kvorum.adoption.proto.WalRecord;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.LockFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// etcd's write-ahead log (WAL), opened for reading.
///
/// Its files are locked, which keeps etcd from starting. Each file is opened only once, and all
/// reads share that channel, because POSIX releases a process's lock on a file when the process
/// closes any descriptor for it.
final class EtcdWal implements AutoCloseable {
  static final String FIRST_FILE = "0000000000000000-0000000000000000.wal";

  /// A file's name has its sequence number, and the index that follows the last entry of the
  /// previous file.
  private static final Pattern FILE_NAME = Pattern.compile("[0-9a-f]{16}-[0-9a-f]{16}\\.wal");

  private final List<WalFile> files = new ArrayList<>();
  private final WalSummary summary = new WalSummary();

  private record WalFile(Path path, FileChannel channel) {}

  /// Receives entries in log order.
  interface EntryConsumer {
    void accept(WalEntry entry) throws IOException;
  }

  private EtcdWal() {}

  static boolean isWalFile(Path path) {
    return FILE_NAME.matcher(name(path)).matches();
  }

  /// Locks and verifies the files.
  ///
  /// @throws DataDirectoryException if etcd is running on them
  static EtcdWal open(List<Path> paths) throws IOException, DataDirectoryException {
    EtcdWal wal = new EtcdWal();
    try {
      for (Path path : paths.stream().sorted(Comparator.comparing(EtcdWal::name)).toList()) {
        wal.files.add(new WalFile(path, FileChannel.open(path, StandardOpenOption.READ)));
        LockFiles.lockShared(wal.files.getLast().channel(), path);
      }
      wal.scan();
      return wal;
    } catch (Throwable failure) {
      try (wal) {
        throw failure;
      }
    }
  }

  private static String name(Path path) {
    return String.valueOf(path.getFileName());
  }

  private void scan() throws IOException {
    @Nullable WalFileReader previous = null;
    for (WalFile file : files) {
      WalFileReader reader = new WalFileReader(file.path(), file.channel());
      for (Optional<WalRecord> next = reader.next(); next.isPresent(); next = reader.next()) {
        if (previous != null && !reader.continues(previous)) {
          throw new IOException("the file before " + file.path() + " is missing or incomplete");
        }
        summary.add(next.get());
      }
      previous = reader;
    }
  }

  WalSummary summary() {
    return summary;
  }

  /// Passes the log's entries after `index` to `consumer`, in order. The files also hold entries
  /// that a later leader overwrote, and those are skipped.
  ///
  /// @throws IOException if an entry is missing
  void forEachEntryAfter(long index, EntryConsumer consumer) throws IOException {
    int first = files.size() - 1;
    while (first > 0 && firstIndex(files.get(first).path()) > index + 1) {
      first--;
    }
    long expected = index + 1;
    for (WalFile file : files.subList(first, files.size())) {
      WalFileReader reader = new WalFileReader(file.path(), file.channel());
      for (Optional<WalRecord> next = reader.next(); next.isPresent(); next = reader.next()) {
        if (next.get().getType() == WalRecord.Type.ENTRY) {
          WalEntry entry = WalEntry.parse(next.get().getData());
          if (entry.id().index() == expected && summary.contains(entry.id())) {
            consumer.accept(entry);
            expected++;
          }
        }
      }
    }
    if (expected <= summary.last().index()) {
      throw new IOException("entry " + expected + " is in neither the database nor the WAL");
    }
  }

  private static long firstIndex(Path path) {
    return HexFormat.fromHexDigitsToLong(name(path), 17, 33);
  }

  @Override
  public void close() throws IOException {
    for (WalFile file : files) {
      file.channel().close();
    }
  }
}
