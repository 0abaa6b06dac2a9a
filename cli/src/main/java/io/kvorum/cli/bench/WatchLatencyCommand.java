package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.FanOutWorkload;
import io.kvorum.benchmarks.load.Workload;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "watch-latency",
    description =
        "Writes keys with one watcher each, and measures the time until the response and the event"
            + " have arrived. Use it with --rate.",
    sortOptions = false)
final class WatchLatencyCommand extends LoadCommand {
  @Mixin private KeyOptions keyOptions = new KeyOptions();

  @Override
  Workload workload() {
    return new FanOutWorkload(keyOptions.keys(), keyOptions.values(), 1, 1);
  }

  @Override
  String name() {
    return "watch-latency";
  }
}
