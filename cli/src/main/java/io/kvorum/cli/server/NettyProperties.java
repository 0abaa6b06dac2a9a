package io.kvorum.cli.server;

/// Tunes Netty for a process that runs nothing but one member. Netty reads these system properties
/// once per JVM, which is why the library leaves them alone.
final class NettyProperties {
  private static final String BOUND = "io.netty.maxDirectMemory";

  /// Stops Netty from pooling buffers above 16 KiB. Netty would enable it even at a member's
  /// default heap size, where zeroing new buffers noticeably slows large responses.
  private static final String LOW_MEMORY = "io.netty.allocator.lowMemory";

  /// A member with a smaller heap has less than 1 GiB in total, and cannot afford the large chunks
  /// that the pool retains after a burst, outside any budget.
  private static final long POOLING_HEAP_BYTES = 240L << 20;

  /// Controls per-buffer JFR events. Loading their classes delays the first request.
  private static final String EVENTS = "io.netty.jfr.enabled";

  /// Controls leak detection, which records a stack trace for 1 in 128 buffers. It stays enabled in
  /// tests that run members in-process.
  private static final String LEAK_DETECTION = "io.netty.leakDetection.level";

  private NettyProperties() {}

  /// Sets the properties that the command line has not set. Must be called before Netty is used.
  ///
  /// @param directMemoryBytes caps the buffer pool, as a backstop behind the server's own budgets.
  ///   If the cap is reached, the connection that needs a buffer is closed
  static void apply(long directMemoryBytes) {
    setUnlessGiven(BOUND, Long.toString(directMemoryBytes));
    setUnlessGiven(
        LOW_MEMORY, Boolean.toString(Runtime.getRuntime().maxMemory() < POOLING_HEAP_BYTES));
    setUnlessGiven(EVENTS, "false");
    setUnlessGiven(LEAK_DETECTION, "disabled");
  }

  private static void setUnlessGiven(String property, String value) {
    if (System.getProperty(property) == null) {
      System.setProperty(property, value);
    }
  }
}
