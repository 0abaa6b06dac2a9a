package io.kvorum.benchmarks;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Writes the results of one run as CSV files. The file `runs.csv` beside them has a row for each,
/// which says how it was made.
///
/// @param command the command line that repeats the run
public record ResultFiles(Path directory, String command, RunInfo run) {
  private static final List<String> RUNS_HEADER =
      List.of("file", "command", "date", "commit", "machine", "compared with");

  /// Replaces the file `name.csv`.
  ///
  /// @param rows begins with the header
  public void write(String name, List<List<String>> rows) throws IOException {
    String file = name + ".csv";
    var _ = Files.createDirectories(directory);
    var _ = Files.write(directory.resolve(file), rows.stream().map(ResultFiles::line).toList());
    recordRun(file);
  }

  private void recordRun(String file) throws IOException {
    Path runsFile = directory.resolve("runs.csv");
    List<String> runs = new ArrayList<>();
    if (Files.exists(runsFile)) {
      Files.readAllLines(runsFile).stream()
          .skip(1)
          .filter(other -> !other.startsWith(file + ","))
          .forEach(runs::add);
    }
    runs.add(line(List.of(file, command, run.date(), run.commit(), run.machine(), run.baseline())));
    var _ =
        Files.write(
            runsFile, Stream.concat(Stream.of(line(RUNS_HEADER)), runs.stream().sorted()).toList());
  }

  /// Formats a row as RFC 4180 specifies.
  private static String line(List<String> cells) {
    return cells.stream()
        .map(cell -> cell.matches("[^,\"\n]*") ? cell : '"' + cell.replace("\"", "\"\"") + '"')
        .collect(joining(","));
  }
}
