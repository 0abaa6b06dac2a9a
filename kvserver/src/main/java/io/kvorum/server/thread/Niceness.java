package io.kvorum.server.thread;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.ByteOrder;
import java.util.Map;
import java.util.concurrent.ThreadFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// How much time the current thread gets while others want to work, too. On Linux, the JVM ignores
/// the priorities of its threads, so this asks the system itself. Elsewhere it does nothing.
public enum Niceness {
  /// The thread only works on a processor that would otherwise be idle. It may have to wait for
  /// ever.
  SPARE_TIME {
    @Override
    void apply(Linker linker) throws Throwable {
      try (Arena arena = Arena.ofConfined()) {
        int _ =
            (int)
                function(linker, "sched_setscheduler", ValueLayout.ADDRESS)
                    .invokeExact(CURRENT, IDLE_POLICY, arena.allocateFrom(ValueLayout.JAVA_INT, 0));
      }
    }
  },
  /// Other threads get about ten times as much time, but not all of it.
  SMALL_SHARE {
    @Override
    void apply(Linker linker) throws Throwable {
      int _ =
          (int)
              function(linker, "setpriority", ValueLayout.JAVA_INT)
                  .invokeExact(THREAD, CURRENT, LOW_PRIORITY);
    }
  },
  /// Like [#SMALL_SHARE], for work that takes seconds. A thread that wakes up usually has to wait
  /// until the time slice of the running one is over. Since Linux 6.12, it need not if its own
  /// slice is shorter, so this asks for a long one (`sched_setattr(2)`).
  BULK {
    @Override
    @SuppressWarnings("restricted")
    void apply(Linker linker) throws Throwable {
      SMALL_SHARE.apply(linker);
      Long number = SCHED_SETATTR.get(System.getProperty("os.arch"));
      if (number == null) {
        return;
      }
      MethodHandle syscall =
          linker.downcallHandle(
              linker.defaultLookup().find("syscall").orElseThrow(),
              FunctionDescriptor.ofVoid(
                  ValueLayout.JAVA_LONG,
                  ValueLayout.JAVA_INT,
                  ValueLayout.ADDRESS,
                  ValueLayout.JAVA_INT),
              Linker.Option.firstVariadicArg(1));
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment attributes = arena.allocate(ATTRIBUTES_BYTES, Long.BYTES);
        attributes
            .asByteBuffer()
            .order(ByteOrder.nativeOrder())
            .putInt(ATTRIBUTES_BYTES)
            .putInt(BATCH_POLICY)
            .putLong(0) // flags
            .putInt(LOW_PRIORITY)
            .putInt(0) // real-time priority
            .putLong(LONG_SLICE_NANOS);
        syscall.invokeExact(number.longValue(), CURRENT, attributes, 0);
      }
    }
  };

  private static final Logger log = LoggerFactory.getLogger(Niceness.class);
  private static final int CURRENT = 0;
  private static final int IDLE_POLICY = 5;
  private static final int THREAD = 0;
  private static final int LOW_PRIORITY = 10; // on the scale of `nice`
  private static final int BATCH_POLICY = 3;
  private static final int ATTRIBUTES_BYTES = 48;
  private static final long LONG_SLICE_NANOS = 10_000_000;

  /// The number of the system call, because only the newest C libraries have a function for it.
  private static final Map<String, Long> SCHED_SETATTR = Map.of("amd64", 314L, "aarch64", 274L);

  abstract void apply(Linker linker) throws Throwable;

  /// Returns a factory whose threads have this priority.
  public ThreadFactory of(ThreadFactory threads) {
    return work ->
        threads.newThread(
            () -> {
              take();
              work.run();
            });
  }

  /// Takes effect for the current thread, for ever.
  @SuppressWarnings("restricted") // native code, to which the launcher gives access
  private void take() {
    if (!System.getProperty("os.name").equals("Linux")) {
      return;
    }
    try {
      apply(Linker.nativeLinker());
    } catch (Throwable e) {
      log.atDebug().addKeyValue("error", e.toString()).log("cannot lower a thread's priority");
    }
  }

  @SuppressWarnings("restricted")
  private static MethodHandle function(Linker linker, String name, MemoryLayout third) {
    return linker.downcallHandle(
        linker.defaultLookup().find(name).orElseThrow(),
        FunctionDescriptor.of(
            ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, third));
  }
}
