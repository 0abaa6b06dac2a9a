package io.kvorum.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.kvorum.common.Threads;
import org.slf4j.Marker;

/// Drops the events of a warm-up's scratch members (decision 36), which operators and their tools
/// would take for the real member's. In the program, only they have a thread group of their own.
final class ScratchMemberFilter extends TurboFilter {
  @Override
  public FilterReply decide(
      Marker marker,
      Logger logger,
      Level level,
      String format,
      Object[] arguments,
      Throwable cause) {
    return Threads.currentMemberGroup().isPresent() ? FilterReply.DENY : FilterReply.NEUTRAL;
  }
}
