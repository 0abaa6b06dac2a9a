package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.KeepAliveWorkload;
import io.kvorum.benchmarks.load.Workload;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;

@Command(
    name = "lease-keep-alive",
    description = "Renews leases. Each in-flight operation has its own lease and stream.",
    sortOptions = false)
final class KeepAliveCommand extends LoadCommand {
  @Option(
      names = "--ttl",
      defaultValue = "60",
      description = "TTL in seconds",
      showDefaultValue = Visibility.ALWAYS)
  private int ttlSeconds;

  @Override
  Workload workload() {
    return new KeepAliveWorkload(Duration.ofSeconds(ttlSeconds));
  }

  @Override
  String name() {
    return "lease-keep-alive";
  }
}
