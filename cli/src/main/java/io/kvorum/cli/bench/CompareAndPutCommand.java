package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.CompareAndPutWorkload;
import io.kvorum.benchmarks.load.Workload;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "compare-and-put",
    description = "Writes keys only if they have not changed.",
    sortOptions = false)
final class CompareAndPutCommand extends LoadCommand {
  @Mixin private KeyOptions keyOptions = new KeyOptions();

  @Override
  Workload workload() {
    return new CompareAndPutWorkload(keyOptions.keys(), keyOptions.values(), workers());
  }

  @Override
  String name() {
    return "compare-and-put";
  }
}
