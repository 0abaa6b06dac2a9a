package io.kvorum.cli.server;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a member of `kvorum cluster` from outliving that command, and tells the command when the
/// member is ready.
///
/// The member's stdin is a pipe whose other end only the supervisor holds. The supervisor closes it
/// to stop the member, and the kernel closes it if the supervisor dies, even from SIGKILL. Either
/// way, the member reads the end of its input, and shuts down gracefully.
public final class SupervisorPipe {
  /// The environment variable that tells a member that its stdin is such a pipe.
  public static final String VARIABLE = "_KVORUM_SUPERVISED";

  /// The line that a member prints once it serves clients. It bypasses the log, so the log level
  /// and format do not affect it.
  public static final String READY_LINE = "_KVORUM_READY";

  private static final Logger log = LoggerFactory.getLogger(SupervisorPipe.class);

  private SupervisorPipe() {}

  /// Runs `onClose` on a new thread once the pipe is closed. Does nothing without a supervisor.
  static void watch(Map<String, String> environment, Runnable onClose) {
    if (environment.containsKey(VARIABLE)) {
      Thread.ofPlatform()
          .name("supervisor-pipe")
          .daemon()
          .start(() -> {
            awaitClose();
            log.info("the cluster command is stopping; shutting down");
            onClose.run();
          });
    }
  }

  /// Prints [#READY_LINE]. Does nothing without a supervisor.
  static void notifyReady(Map<String, String> environment) {
    if (environment.containsKey(VARIABLE)) {
      System.out.println(READY_LINE);
    }
  }

  private static void awaitClose() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException _) {
      // A pipe that cannot be read is as good as closed.
    }
  }
}
