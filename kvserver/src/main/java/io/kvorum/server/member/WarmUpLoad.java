package io.kvorum.server.member;

import io.kvorum.server.config.MemberConfig;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Runs a member's request paths until the JIT has compiled them, without touching the member
/// (decision 36). The program supplies it.
@FunctionalInterface
public interface WarmUpLoad {
  /// Starts the load in the background. Returns empty if the process lacks the resources for it.
  ///
  /// @param directory does not exist yet. The load may create it, and deletes it in the end
  Optional<Run> start(MemberConfig config, boolean isAuthEnabled, Path directory);

  /// A load that has started.
  interface Run extends AutoCloseable {
    /// Returns a future that completes when the load has ended and has released everything.
    CompletableFuture<Void> finished();

    /// Ends the load, and waits until it has released everything.
    @Override
    void close();
  }
}
