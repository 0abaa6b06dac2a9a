package io.kvorum.cli.server;

import io.kvorum.server.KvorumServer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Closes the member when the JVM shuts down, and turns a signal into exit status 0.
///
/// After shutting down, etcd lets the signal kill it, or exits with 0 if it is PID 1. Service
/// managers treat both as a clean stop, but not the JVM's exit status of 128 + n. Java cannot raise
/// a signal, so the hook halts with 0. Any shutdown that does not come from [#exit] is taken for a
/// signal.
final class ShutdownHook {
  private static final Logger log = LoggerFactory.getLogger(ShutdownHook.class);

  /// Extra time allowed for shutdown, in addition to the request timeout used for draining calls.
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

  /// Null during startup, when ending the process is as safe as a crash.
  private volatile @Nullable KvorumServer server;

  private volatile boolean isExitRequested;

  private ShutdownHook() {}

  static ShutdownHook install() {
    ShutdownHook hook = new ShutdownHook();
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().name("shutdown").unstarted(hook::run));
    return hook;
  }

  void closeOnShutdown(KvorumServer started) {
    server = started;
  }

  /// Makes the hook leave the exit status alone, because the process is ending by itself.
  void keepExitStatus() {
    isExitRequested = true;
  }

  /// Closes the member, if it has started, and ends the process with `status`.
  void exit(int status) {
    keepExitStatus();
    System.exit(status);
  }

  private void run() {
    boolean isSignal = !isExitRequested;
    if (isSignal) {
      log.atInfo().addKeyValue("signal", "terminated").log("received signal; shutting down");
    }
    KvorumServer started = server;
    if (started != null && !close(started)) {
      ImmediateExit.exit(1);
    } else if (isSignal && started == null) {
      ImmediateExit.exit(0);
    } else if (isSignal) {
      Runtime.getRuntime().halt(0);
    }
  }

  /// Closes the member and returns whether that finished in time, because closing can block
  /// indefinitely on a stalled disk. Exiting early is as safe as a crash.
  private static boolean close(KvorumServer server) {
    Duration timeout = server.requestTimeout().plus(GRACE_PERIOD);
    try {
      if (Thread.ofPlatform().name("close").start(server::close).join(timeout)) {
        return true;
      }
      log.atError()
          .addKeyValue("timeout", timeout)
          .log("graceful shutdown timed out, exiting anyway; check the disk");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }
}
