package io.kvorum.cli.server;

/// Tunes Netty for a standalone server process. These system properties are global to the JVM, so
/// an embedded server does not set them.
final class NettyProperties {
  private static final String MAX_DIRECT_MEMORY = "io.netty.maxDirectMemory";

  /// Enables Netty's low-memory mode, in which buffers above 16 KiB are not pooled. Netty would
  /// enable it even at a member's default heap size, where zeroing new buffers noticeably slows
  /// large responses.
  private static final String LOW_MEMORY = "io.netty.allocator.lowMemory";

  /// Below this heap size, the member has less than 1 GiB of memory in total and cannot afford the
  /// large chunks that the pool retains after a burst, which are not counted against any budget.
  private static final long MIN_HEAP_BYTES_FOR_POOLING = 240L << 20;

  /// Controls per-buffer JFR events. Loading their classes delays the first request.
  private static final String JFR_ENABLED = "io.netty.jfr.enabled";

  /// Controls leak detection, which records a stack trace for 1 in 128 buffers. It stays enabled in
  /// tests that run members in-process.
  private static final String LEAK_DETECTION = "io.netty.leakDetection.level";

  private NettyProperties() {}

  /// Sets any properties that were not set on the command line. Must be called before Netty is
  /// used.
  ///
  /// @param directMemoryBytes caps the buffer pool, as a backstop for the server's memory budgets.
  ///   If the cap is reached, the connection that needs a buffer is closed
  static void apply(long directMemoryBytes) {
    setIfAbsent(MAX_DIRECT_MEMORY, Long.toString(directMemoryBytes));
    setIfAbsent(
        LOW_MEMORY,
        Boolean.toString(Runtime.getRuntime().maxMemory() < MIN_HEAP_BYTES_FOR_POOLING));
    setIfAbsent(JFR_ENABLED, "false");
    setIfAbsent(LEAK_DETECTION, "disabled");
  }

  private static void setIfAbsent(String property, String value) {
    if (System.getProperty(property) == null) {
      System.setProperty(property, value);
    }
  }
}
