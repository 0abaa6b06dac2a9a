package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.ReferenceLoad;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandMain;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ScopeType;

/// The entry point of `kvorum bench`. It connects with the flags and variables of `kvorum ctl`.
@Command(
    name = "kvorum bench",
    scope = ScopeType.INHERIT,
    abbreviateSynopsis = true,
    sortOptions = false,
    usageHelpWidth = 100,
    description =
        "Measures any server that implements the etcd v3 API. It writes keys under"
            + " /registry/benchmark/, and leaves them there, so use a cluster that you can discard."
            + " The timeout and the response limit apply only to one read that checks each endpoint. Exits with 1 if any operation fails.",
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
  final CommandContext context;

  private Bench(CommandContext context) {
    this.context = context;
  }

  public static void main(String[] arguments) {
    CommandMain.runAndExit(Bench::commands, arguments);
  }

  static CommandLine commands(CommandContext context, List<String> arguments) {
    CommandLine bench = new CommandLine(new Bench(context));
    for (ReferenceLoad load : ReferenceLoad.values()) {
      bench.addSubcommand(load.label(), ReferenceLoadCommand.of(load));
    }
    return bench;
  }
}
