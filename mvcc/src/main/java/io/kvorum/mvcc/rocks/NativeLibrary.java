package io.kvorum.mvcc.rocks;

import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.rocksdb.NativeLibraryLoader;

/// Loads RocksDB's native library, extracting it from the JAR into an operator-configured
/// directory.
///
/// RocksDB always extracts to the same file name and could overwrite a file that another process is
/// loading, so each load uses a unique subdirectory. It is deleted right after loading, since the
/// library stays mapped.
///
/// Windows cannot delete a loaded library, so there it is extracted to `java.io.tmpdir` and left
/// behind. In the data directory, it would keep the member from clearing its temporary files.
final class NativeLibrary {
  private NativeLibrary() {}

  /// Loads the library if this JVM has not already done so.
  static void load(Path configuredDirectory) {
    boolean isWindows = FileOperations.isOnWindows(configuredDirectory);
    Path directory =
        isWindows ? Path.of(System.getProperty("java.io.tmpdir")) : configuredDirectory;
    try {
      PrivateFiles.createDirectories(directory);
      Path tempDir = Files.createTempDirectory(directory, "kvorum-rocksdb-");
      try {
        NativeLibraryLoader.getInstance().loadLibrary(tempDir.toString());
      } finally {
        if (!isWindows || isEmpty(tempDir)) { // it is empty if the library was already loaded
          FileOperations.deleteTree(tempDir);
        }
      }
    } catch (IOException | UncheckedIOException | UnsatisfiedLinkError e) {
      throw new StoreOpenException(
          StoreOpenException.Reason.NO_NATIVE_LIBRARY,
          "cannot load RocksDB's native library from " + directory + ": " + e.getMessage(),
          e);
    }
  }

  private static boolean isEmpty(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.findAny().isEmpty();
    }
  }
}
