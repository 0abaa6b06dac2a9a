package io.kvorum.client;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/// Records the client's warnings that mention a string, until it is closed.
final class RecordingLog extends Handler implements AutoCloseable {
  final List<LogRecord> warnings = new CopyOnWriteArrayList<>();

  private final Logger logger = Logger.getLogger("io.kvorum.client");
  private final String mentioned;

  RecordingLog(String mentioned) {
    this.mentioned = mentioned;
    logger.addHandler(this);
  }

  @Override
  public void publish(LogRecord entry) {
    if (entry.getLevel().equals(Level.WARNING) && entry.getMessage().contains(mentioned)) {
      warnings.add(entry);
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
  }
}
