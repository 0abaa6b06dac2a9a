package io.kvorum.e2e.cluster;

import io.kvorum.e2e.PowerFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Faults that are caused inside the process of one member, by libraries loaded into it. The server
/// itself contains no code for them, but must use the system's C library.
public record ProcessFaults(SyncFaults syncs, PowerFailure power, ClockJumps clock) {
  /// Compiles the libraries.
  ///
  /// @param compiler a C compiler
  /// @param directory the directory for the libraries and their files
  /// @param root the directory that contains all files of the member
  static ProcessFaults prepare(Path compiler, Path directory, Path root) throws IOException {
    return new ProcessFaults(
        SyncFaults.prepare(compiler, directory),
        PowerFailure.prepare(compiler, directory, root),
        ClockJumps.prepare(compiler, directory));
  }

  /// The environment variables with which the process must be started.
  Map<String, String> environment() throws IOException {
    Map<String, String> environment = new HashMap<>();
    // `LD_PRELOAD` lists all libraries. If two of them replace the same function, the first one
    // calls the second.
    for (Map<String, String> one :
        List.of(power.environment(), syncs.environment(), clock.environment())) {
      one.forEach(
          (name, value) -> environment.merge(name, value, (before, next) -> before + ":" + next));
    }
    return environment;
  }
}
