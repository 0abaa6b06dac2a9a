package io.kvorum.raft.peer;

import io.netty.channel.Channel;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs rejected peer connections, rate-limited so that they cannot fill the disk or stall the
/// event loop. Rejections over the limit are only counted. Confined to the event loop.
final class RejectionLog {
  static final int MAX_LINES_PER_MINUTE = 100;

  private static final Logger LOG = LoggerFactory.getLogger(RejectionLog.class);

  private long rejections; // in the current minute

  void log(Channel channel, String reason) {
    if (rejections == 0) {
      var unused = channel.eventLoop().schedule(this::resetWindow, 1, TimeUnit.MINUTES);
    }
    if (++rejections <= MAX_LINES_PER_MINUTE) {
      LOG.atWarn()
          .addKeyValue("address", channel.remoteAddress())
          .addKeyValue("reason", reason)
          .log("rejected peer connection");
    }
  }

  private void resetWindow() {
    if (rejections > MAX_LINES_PER_MINUTE) {
      LOG.atWarn()
          .addKeyValue("count", rejections - MAX_LINES_PER_MINUTE)
          .log("rejected additional peer connections in the last minute");
    }
    rejections = 0;
  }
}
