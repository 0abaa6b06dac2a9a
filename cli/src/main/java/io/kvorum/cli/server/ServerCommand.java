package io.kvorum.cli.server;

import io.kvorum.cli.ctl.DnsCache;
import io.kvorum.cli.logging.LogFailure;
import io.kvorum.cli.logging.LogSetup;
import io.kvorum.invariant.ErrorMessages;
import io.kvorum.replica.data.DataFailure;
import io.kvorum.server.Member;
import io.kvorum.server.StartFailure;
import io.kvorum.server.bootstrap.DiscoveryFailure;
import io.kvorum.server.config.CommandLine;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.Notice;
import io.kvorum.server.config.ServerFlags;
import io.kvorum.server.net.NetworkMemory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/// The command line of a member: reads the settings, starts a [Member], and stops it on SIGTERM and
/// SIGINT. Exit codes are etcd's: 1 for settings or an environment that cannot be used, 2 for flags
/// that cannot be read, 128 + n after signal n.
public final class ServerCommand {
  private static final Logger log = LoggerFactory.getLogger(ServerCommand.class);

  /// How long a shutdown may take in addition to the request timeout, for which calls are drained.
  private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(10);

  private ServerCommand() {}

  public static void main(String[] arguments) {
    DnsCache.disable();
    switch (ServerFlags.parse(List.of(arguments), System.getenv(), ServerFlags::defaultHost)) {
      case CommandLine.Print(var out, var err, var status) -> {
        System.out.print(out);
        System.err.print(err);
        System.exit(status);
      }
      case CommandLine.Refuse(var logging, var notices, var reason) -> {
        setUpLogging(logging);
        notices.forEach(ServerCommand::say);
        say(reason);
        System.exit(1);
      }
      case CommandLine.Run(var config, var notices) -> {
        setUpLogging(config.observation().logging());
        log.atInfo()
            .addKeyValue("args", ServerFlags.withoutSecrets(List.of(arguments)))
            .log("Running: ");
        notices.forEach(ServerCommand::say);
        run(config);
      }
    }
  }

  private static void setUpLogging(MemberConfig.Logging logging) {
    try {
      LogSetup.apply(logging);
    } catch (LogFailure e) {
      System.err.println(ErrorMessages.of(e));
      System.exit(1);
    }
  }

  private static void run(MemberConfig config) {
    NetworkMemory.limit(config.requests().directMemoryBytes());
    GcWatchdog.start(System::nanoTime, Runtime.getRuntime()::halt);
    Member member;
    AtomicBoolean isRemoved = new AtomicBoolean();
    try {
      member =
          Member.start(
              config,
              FatalErrors.ofProcess()::stop,
              () -> {
                isRemoved.set(true);
                Thread.ofPlatform().name("leave").start(() -> System.exit(0));
              });
    } catch (StartFailure e) {
      boolean isOfDiscovery =
          e.getCause() instanceof DataFailure unfounded
              && unfounded.getCause() instanceof DiscoveryFailure;
      LoggingEventBuilder line = log.atError().addKeyValue("error", e);
      if (FatalErrors.isBrokenStorage(e)) {
        line = line.addKeyValue("remedy", FatalErrors.remedyFor(e));
      }
      line.log(isOfDiscovery ? "discovery failed" : "failed to start");
      System.exit(1);
      return;
    }
    Runtime.getRuntime()
        .addShutdownHook(
            Thread.ofPlatform()
                .name("shutdown")
                .unstarted(
                    () -> {
                      if (!isRemoved.get()) {
                        log.atInfo()
                            .addKeyValue("signal", "terminated")
                            .log("received signal; shutting down");
                      }
                      close(member, config.consensus().requestTimeout().plus(SHUTDOWN_GRACE));
                    }));
    ServiceManager.tellReady(System.getenv());
  }

  /// Closes the member, but lets the process exit after `timeout`: closing waits for the disk,
  /// which may never respond. Exiting early is as safe as a crash.
  private static void close(Member member, Duration timeout) {
    try {
      if (!Thread.ofPlatform().name("close").start(member::close).join(timeout)) {
        log.atError()
            .addKeyValue("timeout", timeout)
            .log("graceful shutdown timed out, exiting anyway; check the disk");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void say(Notice notice) {
    Level level =
        switch (notice.severity()) {
          case INFO -> Level.INFO;
          case WARN -> Level.WARN;
          case FATAL -> Level.ERROR;
        };
    LoggingEventBuilder line = log.atLevel(level);
    for (Notice.Field field : notice.fields()) {
      line = line.addKeyValue(field.key(), field.value());
    }
    line.log(notice.message());
  }
}
