package io.kvorum.e2e;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// Finds the programs of the etcd with which Kvorum is compared. `e2e/etcd/build` builds the
/// release that `e2e/etcd/go.mod` names into `target/etcd`. `-Dkvorum.etcd=DIRECTORY` selects other
/// programs.
public final class EtcdBinaries {
  /// Why a test that needs these programs was skipped, and what to do about it.
  public static final String SKIP_REASON = "needs a current etcd: run e2e/etcd/build";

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
