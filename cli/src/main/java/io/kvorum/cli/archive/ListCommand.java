package io.kvorum.cli.archive;

import static io.kvorum.server.health.Phrases.count;

import io.kvorum.archive.ArchiveObject;
import io.kvorum.archive.Timeline;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.output.Formatting;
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
        "Incarnation %s has %s and %s of changes. They take %s, %s."
            .formatted(
                timeline.fullName(),
                count(timeline.bases().size(), "base backup"),
                count(timeline.segments().size(), "segment"),
                Formatting.size(objects.stream().mapToLong(it -> it.content().bytes()).sum()),
                objects.stream()
                    .map(ListCommand::describeEncryption)
                    .distinct()
                    .collect(Collectors.joining(", then "))));
    if (!timeline.bases().isEmpty()) {
      ArchiveObject.Base base = timeline.bases().getLast();
      context.println(
          "  The latest base backup is at revision %s, and was taken on %s."
              .formatted(describe(base), base.host()));
    }
    timeline
        .truncated()
        .forEach(it -> context.println("  The object " + it.name() + " is truncated."));
    for (Timeline.Span span : timeline.spans()) {
      String last = span.last().equals(span.first()) ? "" : " to " + describe(span.last());
      context.println("  You can restore revision " + describe(span.first()) + last + ".");
      if (span.last().revision() < timeline.lastRevision() && !timeline.segments().isEmpty()) {
        context.println("  A gap follows: " + timeline.explainGap(span.last().revision()) + ".");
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
