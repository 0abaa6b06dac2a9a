package io.kvorum.e2e.cluster;

import io.kvorum.e2e.PowerFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Faults injected into one member's process by preloaded libraries. The server needs no test
/// hooks, but must be dynamically linked against libc.
public record ProcessFaults(SyncFaults syncs, PowerFailure power, ClockFaults clock) {
  /// Compiles the libraries.
  ///
  /// @param directory where to put the libraries and their control files
  /// @param root the directory that contains the member's data
  static ProcessFaults prepare(Path compiler, Path directory, Path root) throws IOException {
    return new ProcessFaults(
        SyncFaults.prepare(compiler, directory),
        PowerFailure.prepare(compiler, directory, root),
        ClockFaults.prepare(compiler, directory));
  }

  /// Returns the environment to start the process with.
  Map<String, String> environment() throws IOException {
    Map<String, String> environment = new HashMap<>();
    // Libraries that intercept the same function are chained in LD_PRELOAD order.
    for (Map<String, String> variables :
        List.of(power.environment(), syncs.environment(), clock.environment())) {
      variables.forEach((name, value) ->
          environment.merge(name, value, (previous, next) -> previous + ":" + next));
    }
    return environment;
  }
}
