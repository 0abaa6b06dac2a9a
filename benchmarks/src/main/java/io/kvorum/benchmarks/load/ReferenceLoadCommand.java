package io.kvorum.benchmarks.load;

import java.io.IOException;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;

@Command(sortOptions = false)
final class ReferenceLoadCommand extends LoadCommand {
  private final ReferenceLoad load;

  private ReferenceLoadCommand(ReferenceLoad load) {
    this.load = load;
  }

  /// Returns the subcommand for a load, whose concurrency defaults to that of `benchmarks/compare`.
  static CommandLine of(ReferenceLoad load) {
    Map<String, String> defaults =
        Map.of(
            "--connections", Integer.toString(ReferenceLoad.CONNECTIONS),
            "--in-flight", Integer.toString(load.inFlight()));
    CommandLine command = new CommandLine(new ReferenceLoadCommand(load));
    command.getCommandSpec().usageMessage().description(load.description());
    return command.setDefaultValueProvider(
        argument ->
            argument instanceof CommandLine.Model.OptionSpec option
                ? defaults.get(option.longestName())
                : null);
  }

  @Override
  Workload workload() throws IOException, InterruptedException {
    load.preload(endpoint());
    return load.workload(workers());
  }

  @Override
  String name() {
    return load.label();
  }
}
