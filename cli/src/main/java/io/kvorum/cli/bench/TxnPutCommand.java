package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.TxnPutWorkload;
import io.kvorum.benchmarks.load.Workload;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "txn-put",
    description = "Writes several keys in each transaction.",
    sortOptions = false)
final class TxnPutCommand extends LoadCommand {
  @Mixin private KeyOptions keyOptions = new KeyOptions();

  @Option(
      names = "--puts",
      defaultValue = "10",
      description = "keys per transaction",
      showDefaultValue = Visibility.ALWAYS)
  private int puts;

  @Override
  Workload workload() {
    return new TxnPutWorkload(keyOptions.keys(), keyOptions.values(), puts);
  }

  @Override
  String name() {
    return "txn-put";
  }
}
