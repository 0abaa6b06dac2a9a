package io.kvorum.simulation.machine;

import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.server.feature.FeatureSupervisor;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.Marker;
import org.slf4j.event.KeyValuePair;
import org.slf4j.event.Level;
import org.slf4j.event.LoggingEvent;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOP_FallbackServiceProvider;
import org.slf4j.spi.LoggingEventAware;

/// Writes the log of a simulated process to the [Timeline].
@SuppressWarnings("serial")
final class TimelineLogger extends LegacyAbstractLogger implements LoggingEventAware {
  /// Named in [SimulatorJvm].
  public static final class Provider extends NOP_FallbackServiceProvider {
    @Override
    public ILoggerFactory getLoggerFactory() {
      return TimelineLogger::new;
    }
  }

  private TimelineLogger(String name) {
    this.name = name;
  }

  @Override
  public void log(LoggingEvent event) {
    record(
        event.getMessage(),
        event.getArgumentArray(),
        Objects.requireNonNullElse(event.getKeyValuePairs(), List.of()),
        event.getThrowable());
    if (event.getThrowable() != null && FeatureSupervisor.class.getName().equals(name)) {
      onFeatureFailure(event.getThrowable());
    }
  }

  /// A member survives a bug in a feature, and only logs it. It must still fail the run.
  private static void onFeatureFailure(Throwable cause) {
    if (Thread.currentThread().isVirtual()
        && SimulatedProcess.current().isAlive()
        && StorageException.kindOf(cause) != StorageException.Kind.DISK_FULL) {
      Scheduler.current().fail(cause);
    }
  }

  @Override
  protected void handleNormalizedLoggingCall(
      Level level,
      @Nullable Marker marker,
      String message,
      Object @Nullable [] arguments,
      @Nullable Throwable cause) {
    record(message, arguments, List.of(), cause);
  }

  private static void record(
      String message,
      Object @Nullable [] arguments,
      List<KeyValuePair> fields,
      @Nullable Throwable cause) {
    if (!Thread.currentThread().isVirtual()) {
      return;
    }
    Timeline timeline = Scheduler.current().timeline();
    timeline.count(message);
    SimulatedProcess.current().appendToLog(message + " " + fields);
    timeline.print(() -> {
      StringWriter line = new StringWriter();
      line.append(MessageFormatter.basicArrayFormat(message, arguments));
      fields.forEach(field -> line.append(" ").append(field.toString()));
      if (cause != null) {
        cause.printStackTrace(new PrintWriter(line.append(" ")));
      }
      return line.toString();
    });
  }

  @Override
  protected @Nullable String getFullyQualifiedCallerName() {
    return null;
  }

  @Override
  public boolean isTraceEnabled() {
    return false;
  }

  @Override
  public boolean isDebugEnabled() {
    return false;
  }

  @Override
  public boolean isInfoEnabled() {
    return name.startsWith("io.kvorum");
  }

  @Override
  public boolean isWarnEnabled() {
    return true;
  }

  @Override
  public boolean isErrorEnabled() {
    return true;
  }
}
