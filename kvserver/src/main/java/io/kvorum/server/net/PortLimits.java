package io.kvorum.server.net;

import com.sun.management.UnixOperatingSystemMXBean;
import io.kvorum.server.config.MemberConfig;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Map;

/// The limits of the client port.
///
/// @param maxConnections open connections; beyond it, the tenant that has the most loses one
/// @param memoryBytes the memory that all clients share (decision 38)
/// @param maxStreamsPerConnection HTTP/2 streams that a client may have open on one connection
/// @param maxMessageBytes the largest gRPC message that the port accepts
/// @param greeting the time within which a connection must send its first complete request head or
///   SETTINGS frame
/// @param grace the time that open calls have to end when the port closes
public record PortLimits(
    int maxConnections,
    long memoryBytes,
    int maxStreamsPerConnection,
    int maxMessageBytes,
    MemberConfig.KeepAlive keepAlive,
    boolean reusePort,
    Duration greeting,
    Duration grace) {

  /// How many connections may be open without having sent anything valid. Each takes some 20 KiB,
  /// and a client sends something as soon as it is connected. Above this number, an old one is
  /// closed.
  static final int MAX_SILENT_CONNECTIONS = 1_024;

  /// How many connections the kernel holds until the member accepts them.
  static final int ACCEPT_BACKLOG = 4_096;

  /// The most bytes that the headers of one request may take. A signed token takes a few KiB.
  static final int MAX_HEADER_BYTES = 64 << 10;

  /// How many bytes a stream, or a connection, may send before the server has processed them.
  static final int FLOW_CONTROL_WINDOW_BYTES = 1 << 20;

  /// How many stream resets a connection may cause in [#RESET_WINDOW_SECONDS]. That is far above a
  /// client that cancels each of its calls, and far below a rapid-reset attack.
  static final int MAX_RESETS = 20_000;

  static final int RESET_WINDOW_SECONDS = 10;

  /// The number of files that the member needs for itself: log, database, peers.
  private static final long RESERVED_FILES = 150;

  /// The heap that an open call takes in Netty, gRPC and its handler, with one small message but
  /// without its headers.
  private static final int CALL_HEAP_BYTES = 3_072;

  private static final int HEADER_OVERHEAD_BYTES = 96;

  /// The heap that an idle HTTP/2 connection takes.
  private static final int CONNECTION_HEAP_BYTES = 12 << 10;

  /// Idle connections may fill a third of the heap beyond this size.
  private static final long BASE_HEAP_BYTES = 64L << 20;

  private static final int MIN_CONNECTIONS = 512;

  private static final Duration GREETING = Duration.ofSeconds(10);

  /// Returns the limits that follow from the settings, the heap, and how many files the process may
  /// open.
  ///
  /// @throws PortFailure when that limit leaves no room for clients
  public static PortLimits of(MemberConfig config) throws PortFailure {
    long heapBytes = Runtime.getRuntime().maxMemory();
    int fitting = Math.min(connectionsWithin(openFileLimit()), connectionsIn(heapBytes));
    return new PortLimits(
        config.listeners().maxConnections().orElse(fitting),
        config.requests().clientMemoryBytes(heapBytes),
        (int) Math.min(config.requests().maxConcurrentStreams(), Integer.MAX_VALUE),
        config.requests().sizes().readBytes(),
        config.listeners().keepAlive(),
        config.listeners().reusePort(),
        GREETING,
        config.consensus().requestTimeout());
  }

  private static int connectionsIn(long heapBytes) {
    long fitting = (heapBytes - BASE_HEAP_BYTES) / 3 / CONNECTION_HEAP_BYTES;
    return Math.clamp(fitting, MIN_CONNECTIONS, Integer.MAX_VALUE);
  }

  /// Estimates the heap that an open request with these headers takes. They are held both as
  /// received and in parsed form.
  static long requestHeapBytes(
      Iterable<? extends Map.Entry<? extends CharSequence, ? extends CharSequence>> headers) {
    long bytes = CALL_HEAP_BYTES;
    for (var header : headers) {
      bytes += HEADER_OVERHEAD_BYTES + 2L * (header.getKey().length() + header.getValue().length());
    }
    return bytes;
  }

  static int connectionsWithin(long openFileLimit) throws PortFailure {
    if (openFileLimit <= RESERVED_FILES) {
      throw new PortFailure(
          "file descriptor limit of %d is too low, and should be set higher than %d"
              .formatted(openFileLimit, RESERVED_FILES));
    }
    return (int) Math.min(openFileLimit - RESERVED_FILES, Integer.MAX_VALUE);
  }

  /// Returns how many files this process may have open.
  public static long openFileLimit() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? unix.getMaxFileDescriptorCount()
        : Integer.MAX_VALUE;
  }
}
