package io.kvorum.mvcc.rocks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.rocksdb.NativeLibraryLoader;

/// Loads RocksDB's native library, extracting it from the JAR into an operator-configured
/// directory.
///
/// RocksDB always extracts to the same file name and could overwrite a file that another process is
/// loading, so each load uses a unique subdirectory. It is deleted right after loading, since the
/// library stays mapped.
final class NativeLibrary {
  private NativeLibrary() {}

  /// Loads the library if this JVM has not already done so.
  static void load(Path directory) {
    try {
      Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(StateDb.OWNER_ONLY));
      Path tempDir = Files.createTempDirectory(directory, "kvorum-rocksdb-");
      try {
        NativeLibraryLoader.getInstance().loadLibrary(tempDir.toString());
      } finally {
        deleteDirectory(tempDir);
      }
    } catch (IOException | UncheckedIOException | UnsatisfiedLinkError e) {
      throw new StoreOpenException(
          StoreOpenException.Reason.NO_NATIVE_LIBRARY,
          "cannot load RocksDB's native library from " + directory + ": " + e.getMessage(),
          e);
    }
  }

  private static void deleteDirectory(Path tempDir) throws IOException {
    List<Path> files;
    try (Stream<Path> entries = Files.list(tempDir)) {
      files = entries.toList();
    }
    for (Path file : files) {
      Files.delete(file);
    }
    Files.delete(tempDir);
  }
}
