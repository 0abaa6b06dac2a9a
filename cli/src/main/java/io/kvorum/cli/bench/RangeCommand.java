package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.RangeWorkload;
import io.kvorum.benchmarks.load.Workload;
import java.io.IOException;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "range",
    description = "Reads single keys, ranges, or all keys page by page.",
    sortOptions = false)
final class RangeCommand extends LoadCommand {
  @Mixin private KeyOptions keyOptions = new KeyOptions();

  @Parameters(
      paramLabel = "SHAPE",
      arity = "0..1",
      defaultValue = "KEY",
      description =
          "KEY: a single key; SPAN: a range of --size keys; PAGE: all keys at one revision in"
              + " pages of --size; STREAM: like SPAN, with RangeStream",
      showDefaultValue = Visibility.ALWAYS)
  private RangeWorkload.AccessPattern accessPattern = RangeWorkload.AccessPattern.KEY;

  @Option(
      names = "--size",
      defaultValue = "500",
      description = "keys per response, except with KEY",
      showDefaultValue = Visibility.ALWAYS)
  private int size;

  @Option(names = "--serializable", description = "use serializable reads")
  private boolean serializable;

  @Option(
      names = "--fill",
      description = "write all keys first; a read of missing keys fails with NOT_FOUND")
  private boolean fill;

  @Override
  Workload workload() throws IOException, InterruptedException {
    RangeWorkload rangeWorkload =
        new RangeWorkload(
            keyOptions.keys(),
            accessPattern,
            accessPattern == RangeWorkload.AccessPattern.KEY ? 1 : size,
            serializable);
    if (fill) {
      preload(rangeWorkload.benchmarkKeys(), keyOptions.values());
    }
    return rangeWorkload;
  }

  @Override
  String name() {
    return "range " + accessPattern.name().toLowerCase(Locale.ROOT);
  }
}
