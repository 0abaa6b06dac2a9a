package io.kvorum.server.transport;

import io.netty.util.internal.PlatformDependent;

/// The process-wide pool of network buffers. Its limit is only a backstop behind the budgets of the
/// clients: if it is reached, the connection that needs a buffer is closed.
public final class NetworkMemory {
  private static final String BOUND = "io.netty.maxDirectMemory";

  /// The property that makes Netty keep fewer buffers for reuse. With a heap as small as a
  /// member's, Netty would set it and keep no buffer above 16 KiB. New memory has to be zeroed,
  /// which takes a quarter of the CPU time of a range of 10,000 keys.
  private static final String THRIFT = "io.netty.allocator.lowMemory";

  /// The property for events about each buffer in Java's flight recorder. Loading their classes
  /// takes a tenth of a second of the first request.
  private static final String EVENTS = "io.netty.jfr.enabled";

  /// The property for leak detection, which records a stack trace for one buffer in 128. Tests that
  /// run members in their own JVM keep it.
  private static final String LEAK_DETECTION = "io.netty.leakDetection.level";

  private NetworkMemory() {}

  /// Sets the limit for the whole process, and returns the one in effect. It works only before
  /// Netty is first used, so `Main` calls it early. A value given on the Java command line takes
  /// precedence.
  public static long limit(long bytes) {
    setUnlessGiven(BOUND, Long.toString(bytes));
    setUnlessGiven(THRIFT, "false");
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
