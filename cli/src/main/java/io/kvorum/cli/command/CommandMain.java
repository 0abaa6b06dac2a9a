package io.kvorum.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.BufferedOutputStream;
import java.io.Console;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.logging.LogManager;

/// Runs a command tree with this process's streams, environment and signals.
public final class CommandMain {
  private static final long EVENT_LOOP_SHUTDOWN_MILLIS = 100;

  private CommandMain() {}

  /// Runs the command selected by the process arguments and exits the JVM.
  public static void runAndExit(CommandTree tree, String[] arguments) {
    CallerDescriptors.record();
    configureJvm();
    SignalTrap signals = new SignalTrap();
    int exitCode = ExitCode.ERROR;
    try {
      exitCode =
          run(tree, SurrogateEscape.processArguments(arguments), System.getenv(), signals::install);
    } finally {
      signals.release(exitCode);
    }
    System.exit(exitCode);
  }

  /// Runs one command, and returns its exit code. It does not trap signals, and ignores variables
  /// such as `ETCDCTL_ENDPOINTS`.
  public static int run(CommandTree tree, List<String> arguments) {
    return run(tree, arguments, Map.of(), CompletableFuture::new);
  }

  private static int run(
      CommandTree tree,
      List<String> arguments,
      Map<String, String> environment,
      Supplier<CompletableFuture<Void>> trapSignals) {
    EventLoopGroup eventLoop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    CommandHost host =
        new CommandHost(
            System.in,
            bufferedStdout(),
            new PrintStream(System.err, true, UTF_8),
            environment,
            () -> Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent(),
            trapSignals,
            client -> client.eventLoops(eventLoop, NioSocketChannel.class));
    try {
      return CommandRunner.run(tree, host, arguments);
    } finally {
      // On exit, the JVM waits up to 300 ms for threads that are blocked in native code.
      eventLoop
          .shutdownGracefully(0, EVENT_LOOP_SHUTDOWN_MILLIS, TimeUnit.MILLISECONDS)
          .awaitUninterruptibly(EVENT_LOOP_SHUTDOWN_MILLIS);
    }
  }

  private static PrintStream bufferedStdout() {
    return new PrintStream(new BufferedOutputStream(System.out), false, UTF_8) {
      // System.out swallows write errors, so they never reach this stream.
      @Override
      public boolean checkError() {
        return super.checkError() || System.out.checkError();
      }
    };
  }

  /// Silences library logging and disables features that take longer to initialize than most
  /// commands take to run.
  public static void configureJvm() {
    DnsCache.disable();
    AwsProperties.apply();
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    System.setProperty("io.netty.jfr.enabled", "false");
    System.setProperty("io.netty.transport.noNative", "true");
    LogManager.getLogManager().reset(); // gRPC logs a stack trace for an unresolvable host
    Thread.setDefaultUncaughtExceptionHandler((_, error) -> {
      // A call that is canceled on exit can be rejected by an event loop that has already
      // terminated.
      if (!(error instanceof RejectedExecutionException)) {
        error.printStackTrace();
      }
    });
  }
}
