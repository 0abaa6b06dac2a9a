package io.kvorum.benchmarks.load;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// Base class for workload commands, with the common options for endpoints, concurrency and output.
abstract class LoadCommand implements Callable<Integer> {

  @Option(
      names = "--endpoints",
      split = ",",
      defaultValue = "127.0.0.1:2379",
      description =
          "host:port of the members, assigned to connections round-robin (${DEFAULT-VALUE})")
  private List<String> endpoints = List.of();

  @Option(
      names = "--connections",
      defaultValue = "1",
      description = "number of HTTP/2 connections (${DEFAULT-VALUE})")
  private int connections;

  @Option(
      names = "--in-flight",
      defaultValue = "1",
      description = "in-flight operations per connection (${DEFAULT-VALUE})")
  private int inFlight;

  @Option(
      names = "--loops",
      defaultValue = "1",
      description = "number of threads that share the connections (${DEFAULT-VALUE})")
  private int eventLoops;

  @Option(
      names = "--rate",
      defaultValue = "0",
      description =
          "fixed rate in operations per second; latency is measured from the scheduled time."
              + " 0 runs a closed loop (${DEFAULT-VALUE})")
  private double rate;

  @Option(
      names = "--warm-up",
      defaultValue = "5",
      description = "warm-up time in seconds (${DEFAULT-VALUE})")
  private int warmUpSeconds;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      description = "measurement time in seconds (${DEFAULT-VALUE})")
  private int seconds;

  @Option(
      names = "--pid",
      split = ",",
      description = "PIDs of local server processes whose CPU time and memory to measure")
  private List<Long> serverPids = List.of();

  @Option(names = "--help", usageHelp = true, description = "print this help and exit")
  @SuppressWarnings("UnusedVariable") // read by picocli
  private boolean help;

  @Option(
      names = "--json",
      description = "write all results, with a per-second timeline, to this file")
  private @Nullable Path json;

  @Option(names = "--csv", description = "append one line of results to this file")
  private @Nullable Path csv;

  /// Performs any setup and returns the workload.
  abstract Workload workload() throws IOException, InterruptedException;

  /// The workload's name on the command line.
  abstract String name();

  @Override
  public final Integer call() throws IOException, InterruptedException {
    LoadPlan plan =
        new LoadPlan(
            endpoints,
            ConnectionSecurity.PLAINTEXT,
            connections,
            inFlight,
            eventLoops,
            Duration.ofSeconds(warmUpSeconds),
            Duration.ofSeconds(seconds),
            rate,
            serverPids);
    Workload workload = workload();
    LoadResult result;
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.forTerminal())) {
      result = generator.run(workload);
    }
    LoadReport report = new LoadReport(name(), result);
    report.print(System.out);
    if (json != null) {
      report.writeJson(json);
    }
    if (csv != null) {
      report.appendCsv(csv);
    }
    return result.total().operations() > 0 ? 0 : 1;
  }

  /// Writes every key once.
  final void preload(BenchmarkKeys benchmarkKeys, ValueGenerator valueGenerator)
      throws IOException, InterruptedException {
    new BulkWriter("fill", endpoint(), valueGenerator).fill(benchmarkKeys);
  }

  /// The endpoint for setup requests.
  final String endpoint() {
    return endpoints.getFirst();
  }

  final int workers() {
    return connections * inFlight;
  }
}
