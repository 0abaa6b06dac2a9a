package io.kvorum.benchmarks.load;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(name = "put", description = "Writes single keys in random order.", sortOptions = false)
final class PutCommand extends LoadCommand {
  @Mixin private KeyOptions data = new KeyOptions();

  @Override
  Workload workload() {
    return new PutWorkload(data.keys(), data.values());
  }

  @Override
  String name() {
    return "put";
  }
}
