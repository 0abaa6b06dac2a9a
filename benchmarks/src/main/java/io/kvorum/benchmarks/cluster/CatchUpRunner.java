package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.RunInfo;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Compares catch-up times across three-member clusters. Each cluster is populated once. Every
/// round then measures one member catching up in each cluster. Results are printed as they arrive
/// and appended to the results file.
final class CatchUpRunner {
  private final String command;
  private final String[] arguments;
  private final Path directory;
  private final List<Candidate> candidates = new ArrayList<>();

  /// A cluster under test.
  record Candidate(String name, Cluster cluster) {}

  /// Populates a cluster and stops it.
  @FunctionalInterface
  interface Populator {
    void populate(Candidate candidate) throws IOException, InterruptedException;
  }

  /// Measures a member of a stopped cluster catching up, then stops the cluster again.
  @FunctionalInterface
  interface Measurement {
    CatchUpResult measure(Candidate candidate) throws IOException, InterruptedException;
  }

  /// Creates a runner.
  ///
  /// @param command the name of this benchmark in `benchmarks/run`
  /// @param arguments the number of revisions or keys in thousands, and the number of rounds
  CatchUpRunner(String command, String[] arguments) throws IOException {
    this.command = command;
    this.arguments = arguments.clone();
    directory = Files.createTempDirectory(command);
    System.out.println("data directory: " + directory);
  }

  /// The number of revisions or keys.
  int datasetSize() {
    return 1000 * (arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1000);
  }

  private int rounds() {
    return arguments.length > 1 ? Integer.parseInt(arguments[1]) : 3;
  }

  /// Adds a cluster.
  ///
  /// @param flags additional flags for all members
  void add(String name, ServerKind kind, List<String> flags) throws IOException {
    Path clusterDirectory = directory.resolve(name.replaceAll("\\W+", "-"));
    candidates.add(
        new Candidate(name, Cluster.builder(clusterDirectory).server(kind).flags(flags).build()));
  }

  /// Runs all rounds and compares each cluster with the last one added.
  ///
  /// @param description a one-sentence description of the measurement
  void run(String description, Populator populator, Measurement measurement)
      throws IOException, InterruptedException {
    try {
      for (Candidate candidate : candidates) {
        populator.populate(candidate);
      }
      String commandLine = String.join(" ", command, String.join(" ", arguments)).strip();
      CatchUpReport report = new CatchUpReport(System.out, commandLine, description);
      for (int round = 1; round <= rounds(); round++) {
        for (Candidate candidate : candidates) {
          report.add(round, candidate.name(), measurement.measure(candidate));
        }
      }
      report.compareWith(candidates.getLast().name());
      report.appendTo(RunInfo.root().resolve("benchmarks/results/cluster.md"));
    } finally {
      candidates.forEach(candidate -> candidate.cluster().close());
    }
    Directories.delete(directory); // retained for debugging after a failure
  }
}
