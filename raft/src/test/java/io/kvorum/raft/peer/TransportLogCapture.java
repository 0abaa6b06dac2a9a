package io.kvorum.raft.peer;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/// Captures the transport's log output at INFO and above.
final class TransportLogCapture extends AppenderBase<ILoggingEvent> implements AutoCloseable {
  private static final Logger LOG = (Logger) LoggerFactory.getLogger("io.kvorum.raft.peer");

  private final List<String> lines = new CopyOnWriteArrayList<>();

  static TransportLogCapture attach() {
    TransportLogCapture lines = new TransportLogCapture();
    lines.start();
    LOG.setLevel(Level.INFO);
    LOG.addAppender(lines);
    return lines;
  }

  @Override
  protected void append(ILoggingEvent event) {
    lines.add(event.getMessage() + " " + event.getKeyValuePairs());
  }

  List<String> containing(String text) {
    return lines.stream().filter(line -> line.contains(text)).toList();
  }

  @Override
  public void close() {
    LOG.detachAppender(this);
    LOG.setLevel(null); // inherit the parent's level again
  }
}
