package io.kvorum.e2e.differential;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The server implementations that can be compared.
enum Implementation {
  KVORUM("Kvorum"),
  /// The current release, see [io.kvorum.e2e.OptionalProgram#ETCD].
  ETCD("etcd"),
  /// The etcd on the PATH, which has an older API (spec/api-3.4-differences.md).
  ETCD_3_4("etcd 3.4");

  private final String displayName;

  Implementation(String displayName) {
    this.displayName = displayName;
  }

  ServerProcess start(Path directory, String... flags) throws IOException {
    List<String> command =
        switch (this) {
          case KVORUM -> ServerKind.KVORUM.command();
          case ETCD -> ServerKind.ETCD.command();
          case ETCD_3_4 -> List.of(OptionalProgram.ETCD_3_4.require().toString());
        };
    return ServerProcess.start(command, directory, flags);
  }

  @Override
  public String toString() {
    return displayName;
  }
}
