package io.kvorum.benchmarks.steady;

import io.kvorum.benchmarks.load.Keys;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.PutLoad;
import io.kvorum.benchmarks.load.RangeLoad;
import io.kvorum.benchmarks.load.RangeLoad.Shape;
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
final class Sizes {
  private static final Keys MILLION = Keys.of(1_000_000);
  private static final Keys TEN_MILLION = Keys.of(10_000_000);
  private static final Duration SETTLING = Duration.ofSeconds(10);
  private static final Duration MEASURED = Duration.ofSeconds(10);
  private static final double CPU_BAR = 1.5;
  private static final double HEAP_BAR = 1.1;

  /// Matches the usage of a heap generation in the output of `jcmd GC.heap_info`.
  private static final Pattern USED = Pattern.compile("(?:DefNew|Tenured) .*used (\\d+)K");

  private Sizes() {}

  static List<Finding> measure(LoneMember lone) throws IOException, InterruptedException {
    lone.fill(MILLION, MILLION.count());
    At million = at(lone, MILLION);
    lone.fill(TEN_MILLION, TEN_MILLION.count());
    At ten = at(lone, TEN_MILLION);
    List<Finding> findings = new ArrayList<>();
    findings.add(cpu("put", million.put(), ten.put()));
    findings.add(cpu("get", million.get(), ten.get()));
    findings.add(
        new Finding(
            "heap after a full collection with 10 M keys, compared with 1 M",
            String.format(Locale.ROOT, "%.1f → %.1f MiB", million.heap(), ten.heap()),
            ten.heap() / million.heap(),
            HEAP_BAR,
            "×"));
    return findings;
  }

  private static Finding cpu(String what, double million, double ten) {
    return new Finding(
        "CPU of a " + what + " with 10 M keys, compared with 1 M",
        String.format(Locale.ROOT, "%.1f → %.1f µs", million, ten),
        ten / million,
        CPU_BAR,
        "×");
  }

  /// The results for one key count.
  ///
  /// @param put CPU time per put, in microseconds
  /// @param get CPU time per get, in microseconds
  /// @param heap heap usage in MiB
  private record At(double put, double get, double heap) {}

  private static At at(LoneMember lone, Keys keys) throws IOException, InterruptedException {
    return new At(
        micros(lone, new PutLoad(keys, LoneMember.VALUES)),
        micros(lone, new RangeLoad(keys, Shape.KEY, 1, false)),
        heap(lone.member().pid()));
  }

  private static double micros(LoneMember lone, Workload load)
      throws IOException, InterruptedException {
    LoadResult result = lone.run(load, SETTLING, MEASURED);
    return result.serverMicrosPerOperation();
  }

  private static double heap(long pid) throws IOException, InterruptedException {
    var _ = jcmd(pid, "GC.run");
    Matcher used = USED.matcher(jcmd(pid, "GC.heap_info"));
    long kibibytes = used.results().mapToLong(found -> Long.parseLong(found.group(1))).sum();
    if (kibibytes == 0) {
      throw new IOException("jcmd reported no heap usage");
    }
    return kibibytes / 1024.0;
  }

  private static String jcmd(long pid, String command) throws IOException, InterruptedException {
    String program = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    Process process =
        new ProcessBuilder(program, Long.toString(pid), command).redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(command + ": " + said);
    }
    return said;
  }
}
