package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.ReferenceLoad;
import io.kvorum.benchmarks.load.Workload;
import java.io.IOException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(sortOptions = false)
final class ReferenceLoadCommand extends LoadCommand {
  private final ReferenceLoad load;

  @Option(
      names = "--compact",
      description = "discard the history of all keys every 5 s, as the published comparisons do")
  private boolean compacts;

  private ReferenceLoadCommand(ReferenceLoad load) {
    this.load = load;
    connections = ReferenceLoad.CONNECTIONS;
    inFlight = load.inFlight();
  }

  /// Returns the subcommand for a load, whose concurrency defaults to that of `benchmarks/compare`.
  static CommandLine of(ReferenceLoad load) {
    CommandLine command = new CommandLine(new ReferenceLoadCommand(load));
    command.getCommandSpec().usageMessage().description(load.description());
    return command;
  }

  @Override
  Workload workload() throws IOException, InterruptedException {
    load.preload(dialer(), endpoint());
    return load.workload(workers(), compacts);
  }

  @Override
  String name() {
    return load.label();
  }
}
