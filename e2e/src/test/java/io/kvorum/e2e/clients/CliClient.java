package io.kvorum.e2e.clients;

import java.nio.file.Path;

/// A command-line client. Both accept the same arguments and print the same output.
enum CliClient {
  ETCDCTL,
  KVORUM_CTL;

  /// Returns the executable, or skips the test if it is missing.
  ExternalProgram locate(Path directory) {
    return switch (this) {
      case ETCDCTL -> ExternalProgram.etcdctl(directory);
      case KVORUM_CTL -> ExternalProgram.kvorumCtl(directory);
    };
  }
}
