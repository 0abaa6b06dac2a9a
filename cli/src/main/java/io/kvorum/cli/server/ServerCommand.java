package io.kvorum.cli.server;

import io.kvorum.cli.command.AwsProperties;
import io.kvorum.cli.command.DnsCache;
import io.kvorum.cli.config.CommandLine;
import io.kvorum.cli.config.Notice;
import io.kvorum.cli.config.ServerFlags;
import io.kvorum.cli.features.Features;
import io.kvorum.cli.logging.LogConfig;
import io.kvorum.cli.logging.LogSetup;
import io.kvorum.cli.logging.LoggingSetupException;
import io.kvorum.cli.warmup.ScratchWarmUp;
import io.kvorum.common.ErrorMessages;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.config.ConfigException;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.member.StartupException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/// `kvorum server`: parses the flags, starts a [KvorumServer], and closes it on SIGTERM or SIGINT.
/// The exit codes are etcd's: 1 for an unusable configuration or environment, 2 for a flag syntax
/// error, and success after a signal (see [ShutdownHook]).
public final class ServerCommand {
  private static final Logger log = LoggerFactory.getLogger(ServerCommand.class);

  private ServerCommand() {}

  public static void main(String[] args) {
    start(args, System.getenv());
    // The server has only daemon threads. A signal, a fatal error, or its removal ends the process.
    new Semaphore(0).acquireUninterruptibly();
  }

  /// Returns once the member is serving clients. Exits the process if it cannot start.
  static void start(String[] args, Map<String, String> environment) {
    DnsCache.disable();
    AwsProperties.apply();
    switch (ServerFlags.parse(List.of(args), environment, ServerFlags::defaultHost)) {
      case CommandLine.Print(var out, var err, var status) -> {
        System.out.print(out);
        System.err.print(err);
        System.exit(status);
      }
      case CommandLine.Fail(var logging, var notices, var reason) -> {
        setUpLogging(logging);
        notices.forEach(ServerCommand::logNotice);
        logNotice(reason);
        System.exit(1);
      }
      case CommandLine.Run(var settings, var logging, var notices) -> {
        setUpLogging(logging);
        log.atInfo().addKeyValue("args", ServerFlags.redactSecrets(List.of(args))).log("Running: ");
        notices.forEach(ServerCommand::logNotice);
        ShutdownHook hook = ShutdownHook.install();
        SupervisorPipe.watch(environment, () -> hook.exit(0));
        try {
          run(settings, hook);
          SystemdNotifier.notifyReady(environment);
          SupervisorPipe.notifyReady(environment);
        } catch (RuntimeException | Error e) {
          hook.keepExitStatus();
          throw e;
        }
      }
    }
  }

  private static void setUpLogging(LogConfig logging) {
    try {
      LogSetup.apply(logging);
    } catch (LoggingSetupException e) {
      System.err.println(ErrorMessages.of(e));
      System.exit(1);
    }
  }

  private static void run(SettingValues settings, ShutdownHook hook) {
    GcWatchdog.start(System::nanoTime, ImmediateExit::exit);
    HeapTrimmer.start(System::nanoTime);
    try {
      NettyProperties.apply(MemberConfig.directMemoryBytes(settings));
      hook.closeOnShutdown(
          KvorumServer.builder(settings)
              .onFailure(FatalErrorHandler.forProcess()::stop)
              .onRemoval(() -> Thread.ofPlatform().name("leave").start(() -> hook.exit(0)))
              .features(Features.ALL)
              .standalone()
              .warmUp(ScratchWarmUp::start)
              .start());
    } catch (ConfigException e) {
      logNotice(Notice.invalidFlags(ErrorMessages.of(e)));
      hook.exit(1);
    } catch (StartupException e) {
      LoggingEventBuilder event = log.atError().addKeyValue("error", e);
      if (e.remedy().isPresent()) {
        event = event.addKeyValue("remedy", e.remedy().get());
      }
      event.log(e.isDiscoveryFailure() ? "discovery failed" : "failed to start");
      hook.exit(1);
    }
  }

  private static void logNotice(Notice notice) {
    Level level =
        switch (notice.severity()) {
          case INFO -> Level.INFO;
          case WARN -> Level.WARN;
          case FATAL -> Level.ERROR;
        };
    LoggingEventBuilder event = log.atLevel(level);
    for (Notice.Field field : notice.fields()) {
      event = event.addKeyValue(field.key(), field.value());
    }
    event.log(notice.message());
  }
}
