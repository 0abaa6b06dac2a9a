package io.kvorum.server.net;

import io.netty.util.internal.PlatformDependent;

/// The process-wide pool of network buffers. Its limit is only a backstop behind the budgets of the
/// clients: if it is reached, the connection that needs a buffer is closed.
public final class NetworkMemory {
  private static final String BOUND = "io.netty.maxDirectMemory";

  /// The property that keeps Netty from pooling buffers above 16 KiB. Netty would set it even for a
  /// member's default heap, where zeroing new buffers makes large responses noticeably slower.
  private static final String LOW_MEMORY = "io.netty.allocator.lowMemory";

  /// A member with a smaller heap has less than 1 GiB in all. It cannot afford the large chunks
  /// that the pool retains after a burst, outside of any budget.
  private static final long POOLING_HEAP_BYTES = 240L << 20;

  /// The property for events about each buffer in Java's flight recorder. Loading their classes
  /// takes a tenth of a second of the first request.
  private static final String EVENTS = "io.netty.jfr.enabled";

  /// The property for leak detection, which records a stack trace for one buffer in 128. Tests that
  /// run members in their own JVM keep it.
  private static final String LEAK_DETECTION = "io.netty.leakDetection.level";

  private NetworkMemory() {}

  /// Sets the limit for the whole process, and returns the limit in effect. Only a `main` method
  /// may call this, before Netty is first used. Without it, the JVM's direct memory limit is the
  /// backstop. System properties from the command line take precedence.
  public static long limit(long bytes) {
    setUnlessGiven(BOUND, Long.toString(bytes));
    setUnlessGiven(
        LOW_MEMORY, Boolean.toString(Runtime.getRuntime().maxMemory() < POOLING_HEAP_BYTES));
    setUnlessGiven(EVENTS, "false");
    setUnlessGiven(LEAK_DETECTION, "disabled");
    return PlatformDependent.maxDirectMemory();
  }

  private static void setUnlessGiven(String property, String value) {
    if (System.getProperty(property) == null) {
      System.setProperty(property, value);
    }
  }

  /// Returns the number of bytes in use.
  public static long usedBytes() {
    return PlatformDependent.usedDirectMemory();
  }
}
