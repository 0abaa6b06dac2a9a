package io.kvorum.mvcc.rocks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.rocksdb.NativeLibraryLoader;

/// RocksDB's native code, unpacked from its jar into a directory that the operator has chosen.
///
/// RocksDB always unpacks to the same file name, and would replace a file that another process is
/// loading. So each load uses a directory of its own. It is deleted at once, because the loaded
/// code stays in memory.
final class NativeLibrary {
  private NativeLibrary() {}

  /// Loads the library unless this JVM has loaded it already.
  static void load(Path directory) {
    try {
      Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(StateDb.OWNER_ONLY));
      Path own = Files.createTempDirectory(directory, "kvorum-rocksdb-");
      try {
        NativeLibraryLoader.getInstance().loadLibrary(own.toString());
      } finally {
        remove(own);
      }
    } catch (IOException | UncheckedIOException | UnsatisfiedLinkError e) {
      throw new StoreUnusable(
          StoreUnusable.Reason.NO_NATIVE_LIBRARY,
          "cannot load RocksDB's native library from " + directory + ": " + e.getMessage(),
          e);
    }
  }

  private static void remove(Path own) throws IOException {
    List<Path> files;
    try (Stream<Path> entries = Files.list(own)) {
      files = entries.toList();
    }
    for (Path file : files) {
      Files.delete(file);
    }
    Files.delete(own);
  }
}
