package io.kvorum.e2e;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.opentest4j.TestAbortedException;

/// A program that some tests need, and that a machine with only a JDK lacks. The only way to obtain
/// its path is [#require], so a test cannot use the program without being skipped in its absence.
public final class OptionalProgram {
  /// The etcd release that Kvorum is compared against, as pinned in `e2e/etcd/go.mod`.
  public static final OptionalProgram ETCD = ofEtcdRelease("etcd");

  public static final OptionalProgram ETCDCTL = ofEtcdRelease("etcdctl");
  public static final OptionalProgram ETCDUTL = ofEtcdRelease("etcdutl");

  /// Debian's etcd.
  public static final OptionalProgram ETCD_3_4 = onPath("etcd", "install etcd-server");

  /// The compiler of the fault-injection libraries.
  public static final OptionalProgram GCC = onPath("gcc", "install gcc");

  private final Optional<Path> path;
  private final String skipReason;

  private OptionalProgram(String name, Stream<Path> directories, String remedy) {
    path =
        directories
            .map(directory -> directory.resolve(name).toAbsolutePath())
            .filter(Files::isExecutable)
            .findFirst();
    skipReason = "requires " + name + ": " + remedy;
  }

  /// Returns a program that `e2e/etcd/build` builds into `target/etcd`. `-Dkvorum.etcd=DIRECTORY`
  /// overrides that location.
  public static OptionalProgram ofEtcdRelease(String name) {
    String override = System.getProperty("kvorum.etcd", "");
    Path directory =
        override.isEmpty()
            ? Path.of(System.getProperty("kvorum.root", "."), "target", "etcd")
            : Path.of(override);
    return new OptionalProgram(name, Stream.of(directory), "run e2e/etcd/build");
  }

  /// Returns a program on the `PATH`.
  ///
  /// @param remedy how to install it
  public static OptionalProgram onPath(String name, String remedy) {
    String[] directories = System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1);
    return new OptionalProgram(name, Stream.of(directories).map(Path::of), remedy);
  }

  public boolean isInstalled() {
    return path.isPresent();
  }

  /// Returns the path of the executable.
  ///
  /// @throws TestAbortedException if it is not installed, which JUnit reports as a skipped test
  public Path require() {
    return path.orElseThrow(() -> new TestAbortedException(skipReason));
  }
}
