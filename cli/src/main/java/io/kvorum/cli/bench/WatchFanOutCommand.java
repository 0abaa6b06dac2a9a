package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.FanOutWorkload;
import io.kvorum.benchmarks.load.Workload;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "watch-fan-out",
    description = {
      "Writes a key with many watchers. An operation completes when all of them receive the event.",
      "Each in-flight operation has its own key and watchers."
    },
    sortOptions = false)
final class WatchFanOutCommand extends LoadCommand {
  @Mixin private KeyOptions keyOptions = new KeyOptions();

  @Option(
      names = "--watchers",
      defaultValue = "1000",
      description = "watchers per key",
      showDefaultValue = Visibility.ALWAYS)
  private int watchers;

  @Option(
      names = "--streams",
      defaultValue = "1",
      description = "number of streams that these watchers share",
      showDefaultValue = Visibility.ALWAYS)
  private int streams;

  @Override
  Workload workload() {
    return new FanOutWorkload(keyOptions.keys(), keyOptions.values(), watchers, streams);
  }

  @Override
  String name() {
    return "watch-fan-out";
  }
}
