package io.kvorum.cli.command;

import java.util.concurrent.CompletableFuture;

/// Lets a command shut down gracefully on SIGINT or SIGTERM.
///
/// Java has no supported signal API, so this uses a shutdown hook that notifies the command, waits
/// for its exit code, and halts the JVM with that code.
final class SignalTrap {
  private final CompletableFuture<Void> signaled = new CompletableFuture<>();
  private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();

  /// Installs the trap. From now on a signal only completes the returned future, and the process
  /// keeps running until [#release] is called.
  CompletableFuture<Void> install() {
    Runtime.getRuntime().addShutdownHook(new Thread(this::onShutdown, "signal-trap"));
    return signaled;
  }

  private void onShutdown() {
    signaled.complete(null);
    Runtime.getRuntime().halt(exitCode.join());
  }

  /// Lets the JVM exit with `code`, whether or not a signal has already started its shutdown.
  void release(int code) {
    exitCode.complete(code);
  }
}
