package io.kvorum.server.transport.net;

import static io.kvorum.server.config.GeneralSettings.GRPC_KEEPALIVE_INTERVAL;
import static io.kvorum.server.config.GeneralSettings.GRPC_KEEPALIVE_MIN_TIME;
import static io.kvorum.server.config.GeneralSettings.GRPC_KEEPALIVE_TIMEOUT;
import static io.kvorum.server.config.GeneralSettings.MAX_CONCURRENT_STREAMS;
import static io.kvorum.server.config.GeneralSettings.SOCKET_REUSE_PORT;
import static io.kvorum.server.config.KvorumSettings.MAX_CONNECTIONS;
import static io.netty.handler.codec.http2.Http2Headers.PseudoHeaderName.hasPseudoHeaderFormat;

import com.sun.management.UnixOperatingSystemMXBean;
import io.kvorum.server.config.MemberConfig;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Map;

/// Limits for the client port.
///
/// @param maxConnections the maximum number of open connections, including the reserve for probes
///   and operators
/// @param memoryBytes the limit of client memory (decision 13)
/// @param responseBytes the limit of the spare memory for responses
/// @param maxStreamsPerConnection the maximum number of concurrent HTTP/2 streams per connection
/// @param maxMessageBytes the maximum inbound gRPC message size
/// @param prefaceTimeout the deadline for a connection's first complete request head or SETTINGS
///   frame
/// @param gracePeriod how long shutdown waits for open calls to complete
public record PortLimits(
    int maxConnections,
    long memoryBytes,
    long responseBytes,
    int maxStreamsPerConnection,
    int maxMessageBytes,
    KeepAlive keepAlive,
    boolean reusePort,
    Duration prefaceTimeout,
    Duration gracePeriod) {

  /// Keepalive pings on client connections. Server pings are disabled if `interval` or `timeout` is
  /// zero.
  public record KeepAlive(Duration minClientInterval, Duration interval, Duration timeout) {}

  /// The maximum number of connections that have not sent valid data. Each costs about 20 KiB, and
  /// real clients send data as soon as they connect. Beyond this limit, an old one is closed.
  public static final int MAX_PENDING_CONNECTIONS = 1_024;

  /// The size of the kernel's accept queue.
  public static final int ACCEPT_BACKLOG = 4_096;

  /// The maximum size of a request's headers. A JWT takes a few KiB.
  public static final int MAX_HEADER_BYTES = 64 << 10;

  /// The HTTP/2 flow-control window of a stream, as in grpc-go. This much of every request can
  /// arrive before the member has agreed to it, so a larger one would let fewer uploads wait. A
  /// longer request gets all of its credit at once ([RequestReservation]).
  public static final int STREAM_WINDOW_BYTES = 64 << 10;

  /// How much a socket accepts beyond what TCP has sent. By default, the kernel buffers megabytes
  /// for a client that is not reading, outside of any budget, and hides the progress of a slow one.
  /// This does not limit the data in flight on a long link.
  public static final long MAX_UNSENT_BYTES = 128 << 10;

  /// How many streams of a connection can be reset in [#RESET_WINDOW_SECONDS] before their response
  /// has begun. Far above the rate of a client whose calls all time out, and far below that of a
  /// rapid reset attack.
  public static final int MAX_EARLY_RESETS = 20_000;

  /// The same for all resets. etcd's `KeepAliveOnce` ends each of its calls with one, so this is
  /// more than the calls that a connection can make.
  public static final int MAX_RESETS = 1_000_000;

  public static final int RESET_WINDOW_SECONDS = 10;

  /// The maximum number of frames per connection in [#RESET_WINDOW_SECONDS] that make Netty visit
  /// every open stream: `GOAWAY`, and `SETTINGS` with a new window. A client that tunes its window
  /// continuously sends at most ten per second.
  public static final int MAX_ALL_STREAMS_FRAMES = 200;

  /// With up to this many open streams, such frames are cheap, and are not counted.
  public static final int FEW_STREAMS = 100;

  /// The fewest file descriptors reserved for the WAL, the database and peer connections. The
  /// database keeps all its files open, so a third of a higher limit is reserved.
  private static final long RESERVED_FILE_DESCRIPTORS = 150;

  /// The heap used by an open call in Netty, gRPC and its handler, including one small message but
  /// excluding headers.
  private static final int CALL_HEAP_BYTES = 3_072;

  private static final int HEADER_OVERHEAD_BYTES = 96;

  /// The heap used by an idle HTTP/2 connection.
  private static final int CONNECTION_HEAP_BYTES = 12 << 10;

  /// The baseline heap size. Idle connections can use up to a third of the heap beyond it.
  private static final long BASE_HEAP_BYTES = 64L << 20;

  private static final int MIN_CONNECTIONS = 512;

  /// Derives the limits from the configuration, the heap size and the file descriptor limit.
  ///
  /// @throws IOException if the file descriptor limit leaves no room for clients
  public static PortLimits of(MemberConfig config) throws IOException {
    long heapBytes = Runtime.getRuntime().maxMemory();
    int capacity =
        Math.min(maxConnectionsForFileLimit(openFileLimit()), maxConnectionsForHeap(heapBytes));
    return new PortLimits(
        config.get(MAX_CONNECTIONS) == 0 ? capacity : config.get(MAX_CONNECTIONS),
        config.clientMemoryBytes(heapBytes),
        config.responseMemoryBytes(heapBytes),
        config.get(MAX_CONCURRENT_STREAMS),
        config.requestSizes().maxReceivedBytes(),
        new KeepAlive(
            config.get(GRPC_KEEPALIVE_MIN_TIME),
            config.get(GRPC_KEEPALIVE_INTERVAL),
            config.get(GRPC_KEEPALIVE_TIMEOUT)),
        config.get(SOCKET_REUSE_PORT),
        CallStream.STALL_TIMEOUT,
        config.requestTimeout());
  }

  private static int maxConnectionsForHeap(long heapBytes) {
    long capacity = (heapBytes - BASE_HEAP_BYTES) / 3 / CONNECTION_HEAP_BYTES;
    return Math.clamp(capacity, MIN_CONNECTIONS, Integer.MAX_VALUE);
  }

  /// Estimates the heap used by an open request with these headers, which are held both raw and
  /// parsed.
  public static long requestHeapBytes(
      Iterable<? extends Map.Entry<? extends CharSequence, ? extends CharSequence>> headers) {
    long bytes = CALL_HEAP_BYTES;
    for (var header : headers) {
      int length = header.getKey().length() + header.getValue().length();
      bytes +=
          hasPseudoHeaderFormat(header.getKey()) ? length : HEADER_OVERHEAD_BYTES + 2L * length;
    }
    return bytes;
  }

  public static int maxConnectionsForFileLimit(long openFileLimit) throws IOException {
    if (openFileLimit <= RESERVED_FILE_DESCRIPTORS) {
      throw new IOException(
          "file descriptor limit of %d is too low, and should be set higher than %d"
              .formatted(openFileLimit, RESERVED_FILE_DESCRIPTORS));
    }
    long reserved = Math.max(RESERVED_FILE_DESCRIPTORS, openFileLimit / 3);
    return (int) Math.min(openFileLimit - reserved, Integer.MAX_VALUE);
  }

  /// Returns the process's file descriptor limit.
  public static long openFileLimit() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? unix.getMaxFileDescriptorCount()
        : Integer.MAX_VALUE;
  }
}
