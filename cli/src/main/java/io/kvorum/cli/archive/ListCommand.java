package io.kvorum.cli.archive;

import io.kvorum.archive.ArchiveObject;
import io.kvorum.archive.Timeline;
import io.kvorum.cli.command.CommandContext;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(name = "list", description = "Show what can be restored from an archive. Needs no key.")
public final class ListCommand implements Callable<Integer> {
  private final CommandContext context;

  @Parameters(paramLabel = "<archive>", description = "A directory or s3://bucket/prefix.")
  private String location = "";

  public ListCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    ArchiveOptions.list(ArchiveOptions.openStore(location)).forEach(this::print);
    return 0;
  }

  private void print(Timeline timeline) {
    List<ArchiveObject> objects = timeline.objects();
    context.println(
        "incarnation %s: bases %d, segments %d, %d MiB, %s"
            .formatted(
                timeline.fullName(),
                timeline.bases().size(),
                timeline.segments().size(),
                Math.ceilDiv(objects.stream().mapToLong(it -> it.content().bytes()).sum(), 1 << 20),
                objects.stream()
                    .map(ListCommand::describeEncryption)
                    .distinct()
                    .collect(Collectors.joining(", then "))));
    if (!timeline.bases().isEmpty()) {
      ArchiveObject.Base base = timeline.bases().getLast();
      context.println("  latest base: %s, taken on %s".formatted(describe(base), base.host()));
    }
    timeline.truncated().forEach(it -> context.println("  truncated: " + it.name()));
    for (Timeline.Span span : timeline.spans()) {
      String last = span.last().equals(span.first()) ? "" : " to " + describe(span.last());
      context.println("  revision " + describe(span.first()) + last);
      if (span.last().revision() < timeline.lastRevision() && !timeline.segments().isEmpty()) {
        context.println("  gap: " + timeline.explainGap(span.last().revision()));
      }
    }
  }

  private static String describeEncryption(ArchiveObject object) {
    return object.content().isEncrypted()
        ? "encrypted to the recipients " + object.content().keyId()
        : "not encrypted";
  }

  private static String describe(ArchiveObject object) {
    Instant time = Instant.ofEpochMilli(object.timeMillis()).truncatedTo(ChronoUnit.SECONDS);
    return object.revision() + (object.timeMillis() == 0 ? "" : " (" + time + ")");
  }
}
