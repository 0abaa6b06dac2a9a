package io.kvorum.cli.server;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/// Ends a process whose store is still open, which is as safe as a crash.
///
/// [Runtime#halt] runs the C library's exit handlers, and RocksDB's waits for its threads. That
/// never ends if one of them waits for a hung disk, or calls back into the halted JVM.
final class ImmediateExit {
  private ImmediateExit() {}

  private static final class Linked {
    @SuppressWarnings("restricted") // the launcher enables native access
    static final MethodHandle EXIT =
        Linker.nativeLinker()
            .downcallHandle(
                Linker.nativeLinker().defaultLookup().findOrThrow("_exit"),
                FunctionDescriptor.ofVoid(ValueLayout.JAVA_INT));
  }

  /// Does in advance what [#exit] might not have the heap for.
  static void prepare() {
    var _ = Linked.EXIT.type();
  }

  static void exit(int status) {
    try {
      Linked.EXIT.invokeExact(status);
    } catch (Throwable _) {
      Runtime.getRuntime().halt(status);
    }
  }
}
