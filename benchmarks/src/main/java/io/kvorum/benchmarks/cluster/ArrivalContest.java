package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.Provenance;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Compares catch-up times across three-member clusters. Each cluster is populated once. In every
/// round, one member of each cluster in turn has to catch up. Results are printed as they arrive
/// and appended to the results file.
final class ArrivalContest {
  private final String command;
  private final String[] arguments;
  private final Path directory;
  private final List<Contestant> contestants = new ArrayList<>();

  /// A cluster under test.
  record Contestant(String name, Cluster cluster) {}

  /// Populates a cluster and stops it.
  @FunctionalInterface
  interface Filling {
    void of(Contestant contestant) throws IOException, InterruptedException;
  }

  /// Measures a member of a stopped cluster catching up, then stops the cluster again.
  @FunctionalInterface
  interface Round {
    Arrival of(Contestant contestant) throws IOException, InterruptedException;
  }

  /// Creates the comparison.
  ///
  /// @param command the name of this benchmark in `benchmarks/run`
  /// @param arguments the number of revisions or keys in thousands, and the number of rounds
  ArrivalContest(String command, String[] arguments) throws IOException {
    this.command = command;
    this.arguments = arguments.clone();
    directory = Files.createTempDirectory(command);
    System.out.println("data directory: " + directory);
  }

  /// The number of revisions or keys.
  int many() {
    return 1000 * (arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1000);
  }

  private int rounds() {
    return arguments.length > 1 ? Integer.parseInt(arguments[1]) : 3;
  }

  /// Adds a cluster.
  ///
  /// @param flags additional flags for all members
  void add(String name, ServerKind kind, List<String> flags) throws IOException {
    Path place = directory.resolve(name.replaceAll("\\W+", "-"));
    contestants.add(new Contestant(name, Cluster.builder(place).server(kind).flags(flags).build()));
  }

  /// Runs all rounds and compares each cluster with the last one added.
  ///
  /// @param what a one-sentence description of the measurement
  void run(String what, Filling filling, Round arrival) throws IOException, InterruptedException {
    try {
      for (Contestant contestant : contestants) {
        filling.of(contestant);
      }
      String line = String.join(" ", command, String.join(" ", arguments)).strip();
      ArrivalReport report = new ArrivalReport(System.out, line, what);
      for (int round = 1; round <= rounds(); round++) {
        for (Contestant contestant : contestants) {
          report.add(round, contestant.name(), arrival.of(contestant));
        }
      }
      report.compareWith(contestants.getLast().name());
      report.appendTo(Provenance.root().resolve("benchmarks/results/cluster.md"));
    } finally {
      contestants.forEach(contestant -> contestant.cluster().close());
    }
    Directories.delete(directory); // retained for debugging after a failure
  }
}
