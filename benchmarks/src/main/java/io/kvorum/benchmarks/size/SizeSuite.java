package io.kvorum.benchmarks.size;

import io.kvorum.benchmarks.ResultFiles;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/// The suite `benchmarks/compare size`. Unlike in the other suites, the servers do not take turns:
/// each one runs a whole case, and its data is deleted before the next one starts.
///
/// @param scale multiplies every size
public record SizeSuite(double scale, Pattern nameFilter) {
  /// A series of measurements that has its own results file.
  interface SizeCase {
    String name();

    void run(Contender contender, SizeReport report) throws IOException, InterruptedException;
  }

  /// Runs the cases that match the filter.
  public void run(ResultFiles files) throws IOException, InterruptedException {
    List<SizeCase> cases =
        List.of(
            new GrowthCase("keys", Contents.SMALL_KEYS, scale),
            new GrowthCase("pods", Contents.PODS, scale),
            new VolumeCase(scale),
            new BackupCase(scale),
            new LargeClusterCase(scale),
            new LargeClusterCase.OnVolume(scale));
    for (SizeCase sizeCase : cases) {
      if (nameFilter.matcher(sizeCase.name()).find()) {
        SizeReport report = new SizeReport(files, "size-" + sizeCase.name());
        for (Contender contender : Contender.values()) {
          sizeCase.run(contender, report);
        }
      }
    }
  }
}
