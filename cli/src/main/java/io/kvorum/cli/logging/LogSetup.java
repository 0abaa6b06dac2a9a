package io.kvorum.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.util.CloseUtil;
import io.kvorum.cli.logging.LogConfig.LogOutput;
import io.kvorum.cli.logging.LogConfig.LogRotation;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.PrivateFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/// Configures log outputs, format, level and rotation (`--log-outputs`, `--log-format`,
/// `--log-level`), replacing any previous configuration. Called on the main thread.
public final class LogSetup {

  /// Only Kvorum's own loggers log below WARN.
  private static final String KVORUM_LOGGER = "io.kvorum";

  /// gRPC's transport warns about normal client behavior, such as canceling a stream during a
  /// write, so only its errors are logged.
  private static final String GRPC_TRANSPORT_LOGGER = "io.grpc.netty";

  /// Netty warns if the host has only a loopback interface, although it needs no hardware address.
  private static final String MAC_ADDRESS_LOGGER = "io.netty.util.internal.MacAddressUtil";

  private LogSetup() {}

  /// Configures logging for the whole process, including `java.util.logging`.
  ///
  /// @throws LoggingSetupException if a log file is not writable, in which case the previous
  ///   configuration is unchanged
  public static void apply(LogConfig logging) throws LoggingSetupException {
    // They stay open until Logback has opened the files, or the reader of a named pipe would exit.
    List<FileChannel> probes = new ArrayList<>();
    try {
      for (LogOutput output : logging.outputs()) {
        if (output instanceof LogOutput.File(var path)) {
          probes.add(probe(path, logging.rotation()));
        }
      }
      configure(logging);
    } finally {
      probes.forEach(CloseUtil::closeQuietly);
    }
  }

  private static void configure(LogConfig logging) {
    LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.reset();
    context.addTurboFilter(new ScratchMemberFilter());
    Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.setLevel(logging.level() == LogConfig.LogLevel.ERROR ? Level.ERROR : Level.WARN);
    context.getLogger(GRPC_TRANSPORT_LOGGER).setLevel(Level.ERROR);
    context.getLogger(MAC_ADDRESS_LOGGER).setLevel(Level.ERROR);
    context.getLogger(KVORUM_LOGGER).setLevel(toLogbackLevel(logging.level()));

    for (LogOutput output : logging.outputs()) {
      OutputStreamAppender<ILoggingEvent> appender = appender(output, logging.rotation());
      EncoderBase<ILoggingEvent> encoder =
          switch (logging.format()) {
            case JSON -> new JsonLogEncoder();
            case CONSOLE -> new ConsoleLogEncoder();
          };
      encoder.setContext(context);
      encoder.start();
      appender.setContext(context);
      appender.setEncoder(encoder);
      appender.addFilter(new LogSamplingFilter());
      appender.start();
      root.addAppender(appender);
    }
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
  }

  /// Fails fast, because Logback would silently drop the output.
  private static FileChannel probe(Path path, Optional<LogRotation> rotation)
      throws LoggingSetupException {
    try {
      if (rotation.isPresent() && Files.notExists(path)) {
        createIfMissing(path); // etcd creates the directory only for a rotated log
      }
      return PrivateFiles.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new LoggingSetupException(
          "cannot write log output " + path + ": " + ErrorMessages.of(e), e);
    }
  }

  /// Creates the file before Logback does, because Logback would create it with the default umask
  /// permissions.
  static void createIfMissing(Path path) throws IOException {
    Path directory = path.toAbsolutePath().getParent();
    if (directory != null) {
      PrivateFiles.createDirectories(directory);
    }
    PrivateFiles.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND).close();
  }

  private static Level toLogbackLevel(LogConfig.LogLevel level) {
    return switch (level) {
      case DEBUG -> Level.DEBUG;
      case INFO -> Level.INFO;
      case WARN -> Level.WARN;
      case ERROR -> Level.ERROR;
    };
  }

  private static OutputStreamAppender<ILoggingEvent> appender(
      LogOutput output, Optional<LogRotation> rotation) {
    return switch (output) {
      case LogOutput.StandardError _ -> consoleAppender("System.err");
      case LogOutput.StandardOutput _ -> consoleAppender("System.out");
      case LogOutput.File(var path) -> fileAppender(path, rotation);
    };
  }

  private static OutputStreamAppender<ILoggingEvent> consoleAppender(String target) {
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setTarget(target);
    return appender;
  }

  private static OutputStreamAppender<ILoggingEvent> fileAppender(
      Path path, Optional<LogRotation> rotation) {
    FileAppender<ILoggingEvent> appender =
        rotation.isPresent()
            ? new RotatingFileAppender(path, rotation.get())
            : new FileAppender<>();
    appender.setFile(path.toString());
    return appender;
  }
}
