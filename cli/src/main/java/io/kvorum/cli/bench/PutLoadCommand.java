package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.PutWorkload;
import io.kvorum.benchmarks.load.Workload;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(name = "put", description = "Writes single keys in random order.", sortOptions = false)
final class PutLoadCommand extends LoadCommand {
  @Mixin private KeyOptions keyOptions = new KeyOptions();

  @Override
  Workload workload() {
    return new PutWorkload(keyOptions.keys(), keyOptions.values());
  }

  @Override
  String name() {
    return "put";
  }
}
