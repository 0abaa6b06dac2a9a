package io.kvorum.benchmarks.load;

import java.io.IOException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The `kvorum bench` command.
@Command(
    name = "kvorum bench",
    description = "Benchmarks any server that implements the etcd v3 API.",
    subcommands = {
      PutLoadCommand.class,
      RangeCommand.class,
      TxnPutCommand.class,
      TxnMixedCommand.class,
      CompareAndPutCommand.class,
      WatchFanOutCommand.class,
      WatchLatencyCommand.class,
      KeepAliveCommand.class,
    })
public final class Bench {
  @Option(names = "--help", usageHelp = true, description = "print this help and exit")
  @SuppressWarnings("UnusedVariable") // read by picocli
  private boolean help;

  private Bench() {}

  public static void main(String[] arguments) {
    CommandLine bench = new CommandLine(new Bench());
    for (ReferenceLoad load : ReferenceLoad.values()) {
      bench.addSubcommand(load.label(), ReferenceLoadCommand.of(load));
    }
    System.exit(
        bench
            .setExecutionExceptionHandler((failure, command, _) -> reportError(failure, command))
            .execute(arguments));
  }

  /// Reports a usage, server or file error on one line.
  private static int reportError(Exception failure, CommandLine command) throws Exception {
    if (!(failure instanceof IllegalArgumentException || failure instanceof IOException)) {
      throw failure;
    }
    command
        .getErr()
        .println(command.getCommandSpec().qualifiedName() + ": " + failure.getMessage());
    return command.getCommandSpec().exitCodeOnExecutionException();
  }
}
