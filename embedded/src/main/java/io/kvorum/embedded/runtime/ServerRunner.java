package io.kvorum.embedded.runtime;

import io.kvorum.common.ErrorMessages;
import io.kvorum.embedded.EmbeddedException;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.ServerAdmin;
import io.kvorum.server.member.StartupException;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a member once, as the `main` thread of a standalone server does: it starts the server,
/// waits for a reason to exit, and closes it. The server's threads inherit this thread's group and
/// context class loader, and nothing from the application's thread.
///
/// Thread-safe.
final class ServerRunner {
  private static final Logger log = LoggerFactory.getLogger(ServerRunner.class);
  private static final Duration THREAD_EXIT_TIMEOUT = Duration.ofSeconds(10);

  /// A second member must not even try to lock one of these directories. POSIX releases all of a
  /// process's locks on a file when the process closes any descriptor for it.
  private static final Set<File> DIRECTORIES_IN_USE = ConcurrentHashMap.newKeySet();

  private final MemberSpec spec;
  private final Consumer<KvorumServer.Builder> configuration;
  private final Consumer<Throwable> failureListener;
  private final Thread thread;
  private final CompletableFuture<ServerAdmin> serving = new CompletableFuture<>();
  private final CompletableFuture<Exit> exit = new CompletableFuture<>();

  /// Ensures that the thread is interrupted only while it is starting the server.
  private final Object interruptLock = new Object();

  /// The reason why a run ends. The first one wins.
  sealed interface Exit {
    record Shutdown() implements Exit {}

    record Crash() implements Exit {}

    record Failure(Throwable cause) implements Exit {}
  }

  /// @param failureListener called if the server fails after it has started, once it has released
  ///   its resources. It must not block
  ServerRunner(
      MemberSpec spec,
      ThreadGroup group,
      Consumer<KvorumServer.Builder> configuration,
      Consumer<Throwable> failureListener) {
    this.spec = spec;
    this.configuration = configuration;
    this.failureListener = failureListener;
    this.thread =
        Thread.ofPlatform()
            .group(group)
            .name(spec.name() + "-main")
            .daemon()
            .inheritInheritableThreadLocals(false)
            .unstarted(this::run);
    thread.setContextClassLoader(ServerRunner.class.getClassLoader());
  }

  void start() {
    thread.start();
  }

  /// Completes once the server is serving clients, which requires a quorum. Fails with a
  /// [EmbeddedException] if the run ends first.
  CompletableFuture<ServerAdmin> serving() {
    return serving;
  }

  /// Returns the server if it has started, even if it has stopped since.
  Optional<ServerAdmin> server() {
    return serving.state() == Future.State.SUCCESS
        ? Optional.of(serving.resultNow())
        : Optional.empty();
  }

  boolean isRunning() {
    return !exit.isDone();
  }

  /// Also reports a failure to start to the listener, for a caller that does not wait for the
  /// start.
  void reportStartFailure() {
    var unused =
        serving.whenComplete((server, error) -> {
          if (error != null && exit.join() instanceof Exit.Failure) {
            report(error);
          }
        });
  }

  /// Ends the run, aborting the start if necessary. Does not block.
  void requestExit(Exit reason) {
    synchronized (interruptLock) {
      if (exit.complete(reason) && !serving.isDone()) {
        thread.interrupt();
      }
    }
  }

  /// Waits until the server's threads have exited. This cannot be interrupted, because the caller
  /// may go on to delete or reopen its files.
  void awaitExit() {
    boolean isInterrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        isInterrupted = true;
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      runExclusively();
    } catch (IOException | StartupException | RuntimeException | Error e) {
      if (!exit.complete(new Exit.Failure(e)) && serving.isDone()) {
        log.atError().setCause(e).addKeyValue("name", spec.name()).log("failed to close member");
      }
    }
    awaitOtherThreads();
    Exit reason = exit.join();
    if (!serving.isDone()) {
      serving.completeExceptionally(startFailure(reason));
    } else if (reason instanceof Exit.Failure(Throwable cause)) {
      report(cause);
    }
  }

  private void runExclusively() throws IOException, StartupException {
    File directory = spec.dataDirectory().toFile().getCanonicalFile();
    if (!DIRECTORIES_IN_USE.add(directory)) {
      throw new IOException("data directory is in use by another member in this JVM: " + directory);
    }
    try {
      serve();
    } finally {
      DIRECTORIES_IN_USE.remove(directory);
    }
  }

  private void serve() throws IOException, StartupException {
    KvorumServer.Builder builder =
        spec.newServerBuilder()
            .onFailure(cause -> exit.complete(new Exit.Failure(cause)))
            .onRemoval(this::onRemoval);
    configuration.accept(builder);
    try (KvorumServer server = builder.start()) {
      synchronized (interruptLock) {
        serving.complete(server.admin());
      }
      Thread.interrupted(); // an interrupt that came too late to abort the start
      if (exit.join() instanceof Exit.Crash) {
        server.admin().crash();
      }
    }
  }

  private void onRemoval() {
    String message = "member " + spec.name() + " has been removed from its cluster";
    requestExit(new Exit.Failure(new EmbeddedException(message)));
  }

  /// An executor reports its termination just before its last thread exits. The JDK's shared
  /// threads can also end up in the group, but they do not carry the member's name.
  private void awaitOtherThreads() {
    Thread.interrupted();
    ThreadGroup group = thread.getThreadGroup();
    Thread[] threads = new Thread[2 * group.activeCount()];
    int count = group.enumerate(threads);
    try {
      for (Thread other : Arrays.copyOf(threads, count)) {
        if (!other.equals(thread) && other.getName().startsWith(spec.name() + "-")) {
          other.join(THREAD_EXIT_TIMEOUT);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private EmbeddedException startFailure(Exit reason) {
    if (!(reason instanceof Exit.Failure(Throwable cause))) {
      return new EmbeddedException(spec.name() + " was stopped while it was starting");
    }
    String message =
        ErrorMessages.of(cause).replace("--join-user and --join-password", "rootPassword()");
    if (cause instanceof StartupException failure && failure.remedy().isPresent()) {
      message += "; " + failure.remedy().get();
    }
    return new EmbeddedException("cannot start " + spec.name() + ": " + message, cause);
  }

  private void report(Throwable cause) {
    log.atError().setCause(cause).addKeyValue("name", spec.name()).log("member has stopped");
    failureListener.accept(cause);
  }
}
