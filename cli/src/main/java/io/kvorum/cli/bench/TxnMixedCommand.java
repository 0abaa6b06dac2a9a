package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.TxnMixedWorkload;
import io.kvorum.benchmarks.load.Workload;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "txn-mixed",
    description = "Sends transactions that check whether a key exists and then read or write it.",
    sortOptions = false)
final class TxnMixedCommand extends LoadCommand {
  @Mixin private KeyOptions keyOptions = new KeyOptions();

  @Option(
      names = "--read-share",
      defaultValue = "0.5",
      description = "fraction of transactions that read, from 0 to 1",
      showDefaultValue = Visibility.ALWAYS)
  private double readRatio;

  @Override
  Workload workload() {
    return new TxnMixedWorkload(keyOptions.keys(), keyOptions.values(), readRatio);
  }

  @Override
  String name() {
    return "txn-mixed";
  }
}
