package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.Dialer;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.ProgressBar;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.Rpcs;
import io.kvorum.cli.output.OutputFormat;
import io.kvorum.client.core.Get;
import io.kvorum.proto.etcd.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/// Base class for workload commands, with the common options for concurrency and output.
abstract class LoadCommand implements Callable<Integer> {
  @ParentCommand private @Nullable Bench parent;

  @Option(
      names = "--connections",
      description = "number of HTTP/2 connections, spread over the endpoints",
      showDefaultValue = Visibility.ALWAYS)
  int connections = 1;

  @Option(
      names = "--in-flight",
      description = "in-flight operations per connection",
      showDefaultValue = Visibility.ALWAYS)
  int inFlight = 1;

  @Option(
      names = "--loops",
      defaultValue = "1",
      description = "number of threads that share the connections",
      showDefaultValue = Visibility.ALWAYS)
  private int eventLoops;

  @Option(
      names = "--rate",
      defaultValue = "0",
      description =
          "fixed rate in operations per second; latency is measured from the scheduled time."
              + " 0 runs a closed loop",
      showDefaultValue = Visibility.ALWAYS)
  private double rate;

  @Option(
      names = "--warm-up",
      defaultValue = "5",
      description = "warm-up time in seconds",
      showDefaultValue = Visibility.ALWAYS)
  private int warmUpSeconds;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      description = "measurement time in seconds",
      showDefaultValue = Visibility.ALWAYS)
  private int seconds;

  @Option(
      names = "--pid",
      split = ",",
      description = "PIDs of local server processes whose CPU time and memory to measure")
  private List<Long> serverPids = List.of();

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
    try {
      return run();
    } catch (IllegalArgumentException e) {
      throw CommandException.badArguments(String.valueOf(e.getMessage()));
    }
  }

  private int run() throws IOException, InterruptedException {
    LoadPlan plan =
        new LoadPlan(
            context().endpoints(),
            dialer(),
            connections,
            inFlight,
            eventLoops,
            Duration.ofSeconds(warmUpSeconds),
            Duration.ofSeconds(seconds),
            rate,
            serverPids);
    checkOutput();
    checkEndpoints();
    Workload workload = workload();
    LoadResult result;
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.forTerminal())) {
      result = generator.run(workload);
    }
    LoadReport report = new LoadReport(name(), result);
    report.print(context().host().out());
    if (json != null) {
      report.writeJson(json);
    }
    if (csv != null) {
      report.appendCsv(csv);
    }
    if (result.total().failed() > 0) {
      return 1; // the report has the causes
    }
    if (result.total().operations() == 0) {
      throw new CommandException(
          "no operation finished during the measurement; raise --seconds"
              + (rate > 0 ? " or --rate" : ""));
    }
    return 0;
  }

  private void checkOutput() {
    if (context().format() != OutputFormat.SIMPLE) {
      throw CommandException.badArguments("use --json FILE or --csv FILE instead of --write-out");
    }
    for (Path file : Stream.of(json, csv).filter(Objects::nonNull).toList()) {
      if (!Files.isDirectory(file.toAbsolutePath().resolveSibling(""))) {
        throw CommandException.badArguments("the directory of " + file + " does not exist");
      }
    }
  }

  /// A load only counts its failures, so one read comes first, and fails with the cause.
  private void checkEndpoints() {
    Get probe = new Get(RangeRequest.newBuilder().setKey(BenchmarkKeys.of(1).first()).build());
    for (String endpoint : context().endpoints()) {
      var _ = Rpcs.await(context().client(endpoint).kv().get(probe));
    }
  }

  /// Writes every key once.
  final void preload(BenchmarkKeys benchmarkKeys, ValueGenerator valueGenerator)
      throws IOException, InterruptedException {
    new BulkWriter("fill", endpoint(), valueGenerator).withDialer(dialer()).fill(benchmarkKeys);
  }

  /// The endpoint for setup requests.
  final String endpoint() {
    return context().endpoints().getFirst();
  }

  final Dialer dialer() {
    return endpoint -> context().clientBuilder(List.of(endpoint)).bareChannel();
  }

  private CommandContext context() {
    return Objects.requireNonNull(parent).context;
  }

  final int workers() {
    return connections * inFlight;
  }
}
