package io.kvorum.cli.ctl;

import java.util.concurrent.CompletableFuture;

/// Lets a command clean up when SIGINT or SIGTERM asks the process to end.
///
/// The JVM runs shutdown hooks before it ends. The hook of this class tells the command, and then
/// waits for its exit status.
final class Interruption {
  private final CompletableFuture<Void> asked = new CompletableFuture<>();
  private final CompletableFuture<Integer> status = new CompletableFuture<>();

  /// From now on, SIGINT and SIGTERM no longer end the process at once: the command decides when it
  /// ends.
  ///
  /// @return completes when the process is asked to end
  CompletableFuture<Void> await() {
    Runtime.getRuntime().addShutdownHook(new Thread(this::end, "interruption"));
    return asked;
  }

  /// From now on, SIGINT and SIGTERM end the process with exit status 0.
  void endsInOrder() {
    var _ = await().thenRun(() -> status.complete(0));
  }

  private void end() {
    asked.complete(null);
    Runtime.getRuntime().halt(status.join());
  }

  /// Ends the process with this status, also if a signal has already asked it to end.
  void exit(int exitStatus) {
    status.complete(exitStatus);
    System.exit(exitStatus);
  }
}
