package io.kvorum.e2e;

import java.io.IOException;
import java.nio.file.Path;

/// Compiles the fault-injection libraries that `LD_PRELOAD` loads into servers under test.
public final class CLibrary {
  private static final Path SOURCES =
      Path.of(System.getProperty("kvorum.root", "."), "e2e/src/main/c").toAbsolutePath();

  private CLibrary() {}

  /// Compiles `NAME.c` to `directory/NAME.so` and returns the path of the library.
  ///
  /// @param compiler a gcc-compatible C compiler
  public static Path compile(Path compiler, String name, Path directory) throws IOException {
    Path source = SOURCES.resolve(name + ".c");
    Path library = directory.resolve(name + ".so");
    Processes.run(
        compiler.toString(),
        "-shared",
        "-fPIC",
        "-O2",
        "-o",
        library.toString(),
        source.toString(),
        "-ldl");
    return library;
  }
}
