package io.kvorum.server.member;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Closes a member's components and reports why the member stopped. A member stops when it is
/// closed, fails during startup, hits a fatal error, or is removed from the cluster.
///
/// Every component that holds threads, files or native memory is registered here. [#close] closes
/// them in reverse order, even if some of them throw. Registering and closing are not thread-safe;
/// failures and removal may be reported from any thread.
public class MemberResources implements Thread.UncaughtExceptionHandler, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MemberResources.class);

  private final Consumer<Throwable> failureHandler;
  private final Runnable removalHandler;
  private final Deque<AutoCloseable> components = new ArrayDeque<>();
  private final AtomicBoolean failed = new AtomicBoolean();
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private volatile Runnable haltAction = () -> {};
  private volatile Consumer<Runnable> removalFilter = Runnable::run;

  /// @param failureHandler called once, on any thread, with the fatal error
  /// @param removalHandler called once when the member has been removed from the cluster and can
  ///   shut down
  public MemberResources(Consumer<Throwable> failureHandler, Runnable removalHandler) {
    this.failureHandler = failureHandler;
    this.removalHandler = removalHandler;
  }

  /// Registers a component to be closed by [#close]. Call it as soon as the component holds
  /// resources.
  ///
  /// @return `component`
  public <T extends AutoCloseable> T add(T component) {
    components.push(component);
    return component;
  }

  /// Sets the action that keeps the member from sending or acknowledging anything after a failure.
  /// It must not block.
  public void setHaltAction(Runnable action) {
    haltAction = action;
  }

  /// Sets who decides whether a removal is permanent. It receives the removal handler, and must not
  /// block.
  public void setRemovalFilter(Consumer<Runnable> filter) {
    removalFilter = filter;
  }

  /// Stops the member after a fatal error. Only the first failure is reported; later ones are side
  /// effects of it.
  public void fail(Throwable cause) {
    if (!failed.compareAndSet(false, true)) {
      return;
    }
    try {
      haltAction.run();
    } finally {
      failureHandler.accept(cause); // runs first, so that it can exit with its own status
      failure.complete(cause);
    }
  }

  /// Returns a future that completes with the failure, after the failure handler has returned.
  public CompletableFuture<Throwable> failure() {
    return failure;
  }

  public boolean hasFailed() {
    return failed.get();
  }

  @Override
  public void uncaughtException(Thread thread, Throwable error) {
    if (!hasFailed()) {
      log.atError().addKeyValue("thread", thread.getName()).log("uncaught exception");
    }
    fail(error);
  }

  /// Completes `result` exceptionally if the member fails, so that startup does not hang.
  ///
  /// @return `result`
  public <T> CompletableFuture<T> propagateFailureTo(CompletableFuture<T> result) {
    var unused = failure.thenAccept(result::completeExceptionally);
    return result;
  }

  /// Checks that the member has not failed during startup.
  ///
  /// @throws StartupException if it has, with the failure as the cause
  public void checkNotFailed() throws StartupException {
    if (failure.isDone()) {
      throw new StartupException("the member failed during startup", failure.resultNow());
    }
  }

  /// Reports that this member has been permanently removed from the cluster.
  public void notifyRemoved() {
    removalFilter.accept(removalHandler);
  }

  /// Closes all components in reverse order of registration. Idempotent.
  ///
  /// @throws IllegalStateException if any component failed to close, after attempting all of them;
  ///   the failures are attached as suppressed exceptions
  @Override
  public void close() {
    IllegalStateException closeFailure =
        new IllegalStateException("failed to close some components");
    while (!components.isEmpty()) {
      try {
        components.pop().close();
      } catch (Throwable e) {
        closeFailure.addSuppressed(e);
      }
    }
    if (closeFailure.getSuppressed().length > 0) {
      throw closeFailure;
    }
  }
}
