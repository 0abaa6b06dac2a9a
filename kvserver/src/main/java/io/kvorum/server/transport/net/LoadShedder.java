package io.kvorum.server.transport.net;

import io.grpc.Status;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Rejects a new KV call if it would spend more than a third of its timeout in the connection's
/// queues (decision 13). The rest of the timeout is left for the queues behind them.
///
/// There are two. The call's headers have waited in the [SocketBacklog]. Its message then waits in
/// the client, for the flow-control window, behind those of earlier calls.
///
/// It responds without involving grpc-java, whose setup of a call costs so much that the backlog
/// would keep growing. Confined to the connection's event loop.
final class LoadShedder {
  private static final int TIMEOUT_DIVISOR = 3;

  /// The oldest few calls without a message can have stalled for reasons of their own.
  private static final int IGNORED_CALLS = 15;

  private static final long RESET_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final int MAX_TIMEOUT_DIGITS = 8;
  private static final AsciiString KV_SERVICE = AsciiString.cached("/etcdserverpb.KV/");
  private static final AsciiString TIMEOUT = AsciiString.cached("grpc-timeout");

  private static final Http2Headers TOO_MANY_REQUESTS =
      ReadOnlyHttp2Headers.serverHeaders(
          true,
          HttpResponseStatus.OK.codeAsText(),
          HttpHeaderNames.CONTENT_TYPE,
          AsciiString.cached("application/grpc"),
          AsciiString.cached("grpc-status"),
          AsciiString.cached(Integer.toString(Status.Code.RESOURCE_EXHAUSTED.value())),
          AsciiString.cached("grpc-message"),
          AsciiString.cached("etcdserver: too many requests"));

  private final Http2ConnectionEncoder encoder;
  private final LongSupplier nanoClock;

  /// The arrival times of the calls whose message has not begun, by stream ID.
  private final SequencedMap<Integer, Long> awaitingMessage = new LinkedHashMap<>();

  /// The arrival times of the shed calls whose stream is still open.
  private final SequencedMap<Integer, Long> shed = new LinkedHashMap<>();

  LoadShedder(Http2ConnectionEncoder encoder, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.encoder = encoder;
  }

  /// Responds to a new call if it is stale, and returns whether it was.
  boolean tryShed(ChannelHandlerContext context, int streamId, Http2Headers headers) {
    if (!AsciiString.regionMatches(headers.path(), false, 0, KV_SERVICE, 0, KV_SERVICE.length())) {
      return false;
    }
    resetShedStreams(context);
    SocketBacklog backlog = context.channel().attr(SocketBacklog.KEY).get();
    if (backlog.tryStartPing()) {
      var unused = encoder.writePing(context, false, SocketBacklog.PING, context.newPromise());
    }
    long nowNanos = nanoClock.getAsLong();
    long delayNanos = backlog.delayNanos() + messageDelayNanos(nowNanos);
    if (delayNanos == 0
        || delayNanos <= parseTimeoutNanos(headers.get(TIMEOUT)) / TIMEOUT_DIVISOR) {
      awaitingMessage.put(streamId, nowNanos);
      return false;
    }
    shed.put(streamId, nowNanos);
    var unused =
        encoder.writeHeaders(context, streamId, TOO_MANY_REQUESTS, 0, true, context.newPromise());
    return true;
  }

  private long messageDelayNanos(long nowNanos) {
    if (awaitingMessage.size() <= IGNORED_CALLS) {
      return 0;
    }
    return nowNanos
        - awaitingMessage.values().stream().skip(IGNORED_CALLS).findFirst().orElseThrow();
  }

  /// Resets the streams of shed calls that their client has left open, as Go's does. An immediate
  /// reset would turn each message that is already on its way into a stream error.
  void resetShedStreams(ChannelHandlerContext context) {
    while (!shed.isEmpty()
        && nanoClock.getAsLong() - shed.firstEntry().getValue() >= RESET_DELAY_NANOS) {
      int streamId = shed.pollFirstEntry().getKey();
      var unused =
          encoder.writeRstStream(
              context, streamId, Http2Error.NO_ERROR.code(), context.newPromise());
    }
  }

  void onData(int streamId) {
    awaitingMessage.remove(streamId);
  }

  void onStreamClosed(int streamId) {
    awaitingMessage.remove(streamId);
    shed.remove(streamId);
  }

  /// Returns whether the acknowledgment is for one of this class's pings.
  boolean onPingAcknowledged(ChannelHandlerContext context, long payload) {
    if (payload == SocketBacklog.PING) {
      context.channel().attr(SocketBacklog.KEY).get().onPingAcknowledged();
    }
    return payload == SocketBacklog.PING;
  }

  /// Parses a `grpc-timeout` header, such as `500m`. One that is missing or malformed never
  /// expires.
  static long parseTimeoutNanos(@Nullable CharSequence timeout) {
    if (timeout == null || timeout.length() < 2 || timeout.length() > MAX_TIMEOUT_DIGITS + 1) {
      return Long.MAX_VALUE;
    }
    int digits = timeout.length() - 1;
    long amount;
    try {
      amount = Long.parseUnsignedLong(timeout, 0, digits, 10);
    } catch (NumberFormatException e) {
      return Long.MAX_VALUE;
    }
    return switch (timeout.charAt(digits)) {
      case 'H' -> TimeUnit.HOURS.toNanos(amount);
      case 'M' -> TimeUnit.MINUTES.toNanos(amount);
      case 'S' -> TimeUnit.SECONDS.toNanos(amount);
      case 'm' -> TimeUnit.MILLISECONDS.toNanos(amount);
      case 'u' -> TimeUnit.MICROSECONDS.toNanos(amount);
      case 'n' -> amount;
      default -> Long.MAX_VALUE;
    };
  }
}
