package io.kvorum.common;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Creates all of the server's threads (decision 23). They are daemon threads, named after their
/// role, such as `apply`.
///
/// A member that is started on a thread in a [member's group][#newGroup] keeps all its threads in
/// that group, and their names start with the member's, as in `kvorum-1-apply`. A factory captures
/// the group and the context class loader of the thread that creates it, so a pool's threads belong
/// to the member no matter who submits the task that starts them.
///
/// Virtual threads cannot join a group, so the server does not use them.
public final class Threads {
  private static final InheritableThreadLocal<Constructor> SUBSTITUTE =
      new InheritableThreadLocal<>();

  private Threads() {}

  /// A constructor of [Thread] or a subclass, such as Netty's `FastThreadLocalThread`.
  @FunctionalInterface
  public interface Constructor {
    Thread newThread(ThreadGroup group, Runnable task, String name);
  }

  private static final class MemberGroup extends ThreadGroup {
    MemberGroup(String memberName) {
      super(memberName);
    }
  }

  /// Returns a new group for the threads of one member. Its name is `memberName`.
  public static ThreadGroup newGroup(String memberName) {
    return new MemberGroup(memberName);
  }

  /// Returns the calling thread's group, if it was created by [#newGroup].
  public static Optional<ThreadGroup> currentMemberGroup() {
    return Optional.of(Thread.currentThread().getThreadGroup())
        .filter(MemberGroup.class::isInstance);
  }

  /// Makes `constructor` create all threads that descend from the calling one, so that a simulator
  /// can schedule them (decision 24).
  public static void substitute(Constructor constructor) {
    SUBSTITUTE.set(constructor);
  }

  /// Starts a thread.
  @CanIgnoreReturnValue
  public static Thread start(String role, Runnable task) {
    Thread thread = factory(role).newThread(task);
    thread.start();
    return thread;
  }

  /// Waits for `thread` to exit. If the caller is interrupted, it keeps its interrupt status.
  public static void joinUninterruptibly(Thread thread) {
    boolean wasInterrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        wasInterrupted = true;
      }
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /// Runs `action` on a new thread for each item, and waits for all of them. Throws
  /// [IllegalStateException] if one fails. If the caller is interrupted, so are the threads.
  public static <T> void forEachInParallel(String role, List<T> items, Consumer<T> action)
      throws InterruptedException {
    List<Callable<Object>> tasks =
        items.stream().map(item -> Executors.callable(() -> action.accept(item))).toList();
    ExecutorService executor = Executors.newThreadPerTaskExecutor(factory(role));
    try {
      for (Future<Object> task : executor.invokeAll(tasks)) {
        task.get();
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("a " + role + " task failed unexpectedly", e);
    } finally {
      executor.shutdownNow();
    }
  }

  /// Returns an executor that starts a new thread for each task.
  public static Executor threadPerTask(String role) {
    ThreadFactory factory = factory(role);
    return task -> factory.newThread(task).start();
  }

  /// Returns a factory for threads that all have the same name.
  public static ThreadFactory factory(String role) {
    return factory(role, Thread::new);
  }

  /// Like [#factory(String)], for a subclass of [Thread].
  public static ThreadFactory factory(String role, Constructor constructor) {
    return newFactory(() -> role, constructor);
  }

  /// Returns a factory for the threads of a pool: `role-0`, `role-1`, and so on.
  public static ThreadFactory poolFactory(String role) {
    return poolFactory(role, Thread::new);
  }

  /// Like [#poolFactory(String)], for a subclass of [Thread].
  public static ThreadFactory poolFactory(String role, Constructor constructor) {
    AtomicInteger count = new AtomicInteger();
    return newFactory(() -> role + "-" + count.getAndIncrement(), constructor);
  }

  /// Returns a factory like `factory` whose threads report uncaught exceptions to `handler`.
  public static ThreadFactory withHandler(
      ThreadFactory factory, Thread.UncaughtExceptionHandler handler) {
    return task -> {
      Thread thread = factory.newThread(task);
      thread.setUncaughtExceptionHandler(handler);
      return thread;
    };
  }

  private static ThreadFactory newFactory(Supplier<String> names, Constructor requested) {
    Constructor constructor = Objects.requireNonNullElse(SUBSTITUTE.get(), requested);
    ThreadGroup group = Thread.currentThread().getThreadGroup();
    ClassLoader classLoader = Thread.currentThread().getContextClassLoader();
    String prefix = group instanceof MemberGroup ? group.getName() + "-" : "";
    return task -> {
      Thread thread = constructor.newThread(group, task, prefix + names.get());
      thread.setDaemon(true);
      thread.setContextClassLoader(classLoader);
      return thread;
    };
  }
}
