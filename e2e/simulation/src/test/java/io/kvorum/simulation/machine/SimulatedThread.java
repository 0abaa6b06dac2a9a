package io.kvorum.simulation.machine;

import static java.util.Objects.requireNonNull;

import io.kvorum.common.Threads;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// A virtual thread whose turns and timeouts are events of the [Scheduler]. Locks, queues, futures
/// and executors work as usual, and pass the baton whenever they block.
///
/// The JDK calls [#execute] when the thread becomes runnable, and [#apply] to set a timeout.
final class SimulatedThread implements Executor, BiFunction<Runnable, Long, Future<?>> {
  private static final MethodHandle NEW_BUILDER;
  private static final VarHandle STATE;
  private static final VarHandle RANDOM_SEED;
  private static final VarHandle RANDOM_PROBE;
  private static final List<Field> REFERENCES = new ArrayList<>();
  private static final VarHandle CONTINUATION;
  private static final List<Field> FRAMES;
  private static final int BLOCKED;
  private static final int UNBLOCKED;
  private static final int WAIT;
  private static final int TIMED_WAIT;

  static {
    try {
      Class<?> thread = Class.forName("java.lang.VirtualThread");
      Class<?> builder = Class.forName("java.lang.ThreadBuilders$VirtualThreadBuilder");
      MethodHandles.Lookup lookup = MethodHandles.privateLookupIn(thread, MethodHandles.lookup());
      NEW_BUILDER =
          lookup.findConstructor(builder, MethodType.methodType(void.class, Executor.class));
      STATE = lookup.findVarHandle(thread, "state", int.class);
      RANDOM_SEED = lookup.findVarHandle(Thread.class, "threadLocalRandomSeed", long.class);
      RANDOM_PROBE = lookup.findVarHandle(Thread.class, "threadLocalRandomProbe", int.class);
      BLOCKED = (int) lookup.findStaticVarHandle(thread, "BLOCKED", int.class).get();
      UNBLOCKED = (int) lookup.findStaticVarHandle(thread, "UNBLOCKED", int.class).get();
      WAIT = (int) lookup.findStaticVarHandle(thread, "WAIT", int.class).get();
      TIMED_WAIT = (int) lookup.findStaticVarHandle(thread, "TIMED_WAIT", int.class).get();
      for (String name : List.of("scheduler", "runContinuation", "timeoutTask")) {
        REFERENCES.add(thread.getDeclaredField(name));
      }
      for (String name :
          List.of(
              "container",
              "threadLocals",
              "inheritableThreadLocals",
              "nioBlocker",
              "parkBlocker",
              "uncaughtExceptionHandler")) {
        REFERENCES.add(Thread.class.getDeclaredField(name));
      }
      REFERENCES.forEach(field -> field.setAccessible(true));
      Class<?> stack = Class.forName("jdk.internal.vm.Continuation");
      CONTINUATION = lookup.findVarHandle(thread, "cont", stack);
      FRAMES = List.of(stack.getDeclaredField("tail"), stack.getDeclaredField("target"));
      FRAMES.forEach(field -> field.setAccessible(true));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this JDK's virtual threads are not supported", e);
    }
  }

  private final Thread carrier;
  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedProcess process;
  private final Thread thread;
  private final Runnable turn = this::takeTurn;
  private @Nullable Runnable continuation;
  private boolean isRetryingMonitor;

  SimulatedThread(SimulatedProcess process, Thread carrier, String name, Runnable task) {
    this.process = process;
    this.carrier = carrier;
    this.thread =
        newBuilder()
            .name(name)
            .inheritInheritableThreadLocals(false)
            .uncaughtExceptionHandler((_, error) -> scheduler.fail(error))
            .unstarted(() -> {
              Threads.substitute((_, child, childName) -> process.newThread(childName, child));
              task.run();
            });
    RANDOM_SEED.set(thread, scheduler.random().nextLong());
    RANDOM_PROBE.set(thread, 1);
    scheduler.register(this);
  }

  private Thread.Builder newBuilder() {
    try {
      return (Thread.Builder) NEW_BUILDER.invoke(this);
    } catch (Throwable e) {
      throw new IllegalStateException(e);
    }
  }

  Thread thread() {
    return thread;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // threads are compared by identity
  public void execute(Runnable next) {
    if (!Thread.currentThread().isVirtual() && Thread.currentThread() != carrier) {
      scheduler.fail(new IllegalStateException("a real thread has woken up " + thread.getName()));
      return;
    }
    continuation = next;
    scheduler.after(scheduler.wakeupDelayNanos(), turn);
  }

  @Override
  public Future<?> apply(Runnable onTimeout, Long localNanos) {
    return scheduler.after(process.host().toTrueNanos(localNanos), onTimeout);
  }

  private void takeTurn() {
    if (!process.isAlive()) {
      return;
    }
    if (process.remainingPauseNanos() > 0) {
      scheduler.after(process.remainingPauseNanos() + scheduler.wakeupDelayNanos(), turn);
      return;
    }
    process.runAsCurrent(requireNonNull(continuation));
    boolean isStillBlocked = isRetryingMonitor && state() == BLOCKED;
    isRetryingMonitor = false;
    process.afterTurn(this, isStillBlocked);
  }

  /// Drops what the thread refers to. With an agent, the JVM never collects an unfinished thread.
  void discard() {
    try {
      for (Field field : FRAMES) {
        field.set((Object) CONTINUATION.get(thread), null);
      }
      for (Field field : REFERENCES) {
        field.set(thread, null);
      }
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  private int state() {
    return (int) STATE.getVolatile(thread);
  }

  /// Returns whether the thread is entering a monitor, or is in [Object#wait].
  boolean needsMonitor() {
    int state = state();
    return state == BLOCKED || state == WAIT || state == TIMED_WAIT;
  }

  /// Lets the thread try again if it is entering a monitor, which includes having been notified.
  void retryMonitor() {
    if (STATE.compareAndSet(thread, BLOCKED, UNBLOCKED)) {
      isRetryingMonitor = true;
      scheduler.after(scheduler.wakeupDelayNanos(), turn);
    }
  }
}
