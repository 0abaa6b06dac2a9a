package io.kvorum.embedded.runtime.logging;

import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/// Forwards gRPC's `java.util.logging` records like the server's own events. gRPC warns about
/// normal client behavior, such as canceling a stream during a write, so its warnings count as
/// `INFO`.
final class GrpcLogHandler extends Handler {
  /// The package to which the build relocates gRPC. Logger names are global to the JVM, and the
  /// application's gRPC owns `io.grpc`. The field keeps the logger from being garbage collected.
  private static final Logger GRPC = Logger.getLogger("io.kvorum.shaded.io.grpc");

  private final Formatter formatter = new SimpleFormatter();
  private final ForwardingLogger target;

  GrpcLogHandler(ForwardingLogger target) {
    this.target = target;
  }

  static void install() {
    GRPC.setLevel(Level.INFO);
    GRPC.setUseParentHandlers(false);
    GRPC.addHandler(new GrpcLogHandler(new ForwardingLogger(System.getLogger("io.kvorum.grpc"))));
  }

  @Override
  public void publish(LogRecord record) {
    String message = formatter.formatMessage(record);
    if (record.getLevel().intValue() >= Level.SEVERE.intValue()) {
      target.error(message, record.getThrown());
    } else {
      target.info(message, record.getThrown());
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
