package io.kvorum.e2e;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// Locates the etcd binaries that Kvorum is compared against. `e2e/etcd/build` builds the release
/// pinned in `e2e/etcd/go.mod` into `target/etcd`; `-Dkvorum.etcd=DIRECTORY` overrides that
/// location.
public final class EtcdBinaries {
  /// The message for tests that are skipped because the binaries are missing.
  public static final String SKIP_REASON = "requires a recent etcd; run e2e/etcd/build";

  private EtcdBinaries() {}

  /// Finds `etcd`, `etcdctl` or `etcdutl`.
  public static Optional<Path> find(String name) {
    String override = System.getProperty("kvorum.etcd", "");
    Path directory =
        override.isEmpty()
            ? Path.of(System.getProperty("kvorum.root", "."), "target", "etcd")
            : Path.of(override);
    return Optional.of(directory.resolve(name).toAbsolutePath()).filter(Files::isExecutable);
  }
}
