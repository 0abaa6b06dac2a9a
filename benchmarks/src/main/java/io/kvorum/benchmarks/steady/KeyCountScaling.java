package io.kvorum.benchmarks.steady;

import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.PutWorkload;
import io.kvorum.benchmarks.load.RangeWorkload;
import io.kvorum.benchmarks.load.RangeWorkload.AccessPattern;
import io.kvorum.benchmarks.load.Workload;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Compares stores of one million and ten million keys by heap usage and by the CPU time of random
/// puts and gets.
final class KeyCountScaling {
  private static final BenchmarkKeys MILLION = BenchmarkKeys.of(1_000_000);
  private static final BenchmarkKeys TEN_MILLION = BenchmarkKeys.of(10_000_000);
  private static final Duration SETTLE_TIME = Duration.ofSeconds(10);
  private static final Duration DURATION = Duration.ofSeconds(10);
  private static final double MAX_CPU_RATIO = 1.5;
  private static final double MAX_HEAP_RATIO = 1.1;

  /// Matches the usage of a heap generation in the output of `jcmd GC.heap_info`.
  private static final Pattern HEAP_USED_PATTERN =
      Pattern.compile("(?:DefNew|Tenured) .*used (\\d+)K");

  private KeyCountScaling() {}

  static List<MeasurementResult> measure(SingleMemberFixture server)
      throws IOException, InterruptedException {
    server.fill(MILLION, MILLION.count());
    Sample million = sample(server, MILLION);
    server.fill(TEN_MILLION, TEN_MILLION.count());
    Sample tenMillion = sample(server, TEN_MILLION);
    List<MeasurementResult> results = new ArrayList<>();
    results.add(compareCpu("put", million.putCpuMicros(), tenMillion.putCpuMicros()));
    results.add(compareCpu("get", million.getCpuMicros(), tenMillion.getCpuMicros()));
    results.add(
        new MeasurementResult(
            "heap after a full collection with 10 M keys, compared with 1 M",
            String.format(Locale.ROOT, "%.1f → %.1f MiB", million.heapMib(), tenMillion.heapMib()),
            tenMillion.heapMib() / million.heapMib(),
            MAX_HEAP_RATIO,
            "×"));
    return results;
  }

  private static MeasurementResult compareCpu(String operation, double million, double tenMillion) {
    return new MeasurementResult(
        "CPU time per " + operation + " with 10 M keys, compared with 1 M",
        String.format(Locale.ROOT, "%.1f → %.1f µs", million, tenMillion),
        tenMillion / million,
        MAX_CPU_RATIO,
        "×");
  }

  /// The results for one key count.
  ///
  /// @param putCpuMicros CPU time per put, in microseconds
  /// @param getCpuMicros CPU time per get, in microseconds
  /// @param heapMib heap usage in MiB
  private record Sample(double putCpuMicros, double getCpuMicros, double heapMib) {}

  private static Sample sample(SingleMemberFixture server, BenchmarkKeys benchmarkKeys)
      throws IOException, InterruptedException {
    return new Sample(
        cpuMicrosPerOperation(server, new PutWorkload(benchmarkKeys, SingleMemberFixture.VALUES)),
        cpuMicrosPerOperation(
            server, new RangeWorkload(benchmarkKeys, AccessPattern.KEY, 1, false)),
        heapMib(server.member().pid()));
  }

  private static double cpuMicrosPerOperation(SingleMemberFixture server, Workload workload)
      throws IOException, InterruptedException {
    LoadResult result = server.run(workload, SETTLE_TIME, DURATION);
    return result.serverMicrosPerOperation();
  }

  private static double heapMib(long pid) throws IOException, InterruptedException {
    var _ = jcmd(pid, "GC.run");
    Matcher used = HEAP_USED_PATTERN.matcher(jcmd(pid, "GC.heap_info"));
    long kibibytes = used.results().mapToLong(match -> Long.parseLong(match.group(1))).sum();
    if (kibibytes == 0) {
      throw new IOException("jcmd reported no heap usage");
    }
    return kibibytes / 1024.0;
  }

  private static String jcmd(long pid, String command) throws IOException, InterruptedException {
    String executable = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    Process process =
        new ProcessBuilder(executable, Long.toString(pid), command)
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(command + ": " + output);
    }
    return output;
  }
}
