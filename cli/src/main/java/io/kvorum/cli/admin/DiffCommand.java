package io.kvorum.cli.admin;

import static io.kvorum.cli.admin.Humanize.size;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.cli.command.SurrogateEscape;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.KeyDifference;
import io.kvorum.proto.admin.RevisionTime;
import io.kvorum.proto.admin.Value;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "diff", description = "Compare the keys and values at two revisions.")
final class DiffCommand implements Runnable {
  private static final String ABSENT = "/dev/null";

  private final CommandContext context;

  @Option(
      names = "--since",
      paramLabel = "<when>",
      description =
          "Compare from this revision, time (14:05 or RFC 3339) or age (10m). With --backup, the default is its end.")
  private RevisionArgument from = RevisionArgument.none();

  @Option(
      names = "--until",
      paramLabel = "<when>",
      description =
          "Compare to this revision, time or age (default: the cluster's current revision).")
  private RevisionArgument to = RevisionArgument.none();

  @Mixin private SelectorOptions selector = new SelectorOptions("--since");
  @Mixin private BackupOption backup = new BackupOption();

  @Option(names = "--keys-only", description = "List the keys without comparing their lines.")
  private boolean keysOnly;

  @Option(names = "--limit", description = "Show at most this many keys.")
  private long limit;

  @Mixin private SecretsOption secrets = new SecretsOption();

  private long added;
  private long removed;
  private long changed;

  DiffCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    if (from.equals(RevisionArgument.none()) && backup.location().isEmpty()) {
      throw CommandException.badArguments(
          "give the revision to compare from with --since, or --backup");
    }
    DiffRequest request =
        DiffRequest.newBuilder()
            .setSelector(selector.selector())
            .setFrom(from.selector())
            .setTo(to.selector())
            .setLimit(limit)
            .setValues(secrets.values(keysOnly ? 0 : SecretsOption.MAX_VALUE_BYTES))
            .build();
    AdminSession session = new AdminSession(context);
    DiffResponse last;
    try (HistoryProvider source = backup.open(session, context)) {
      last = source.diff(request, response -> session.printer().print(response, this::print));
    }
    if (!session.printer().isJson()) {
      context.warn(
          "From %s to %s: %s added, %s removed, %s changed."
              .formatted(
                  Humanize.revision(last.getFrom())
                      + backup.location().map(file -> " of " + file).orElse(""),
                  Humanize.revision(last.getTo()),
                  Humanize.number(added),
                  Humanize.number(removed),
                  Humanize.number(changed)));
      if (added + removed + changed == 0) {
        selector
            .wideningHint()
            .ifPresent(hint -> context.warn("One key was compared; " + hint + "."));
      }
    }
    if (last.getMore()) {
      context.warn("There are more differences than --limit allows.");
    }
  }

  private void print(DiffResponse response) {
    for (KeyDifference difference : response.getDifferencesList()) {
      String change = tally(difference);
      String key = Escaping.key(difference.getKey());
      if (keysOnly) {
        context.println("%-9s%s".formatted(change, key));
      } else {
        context.println("--- " + (difference.hasFrom() ? label(key, response.getFrom()) : ABSENT));
        context.println("+++ " + (difference.hasTo() ? label(key, response.getTo()) : ABSENT));
        printValues(difference);
        context.println("");
      }
    }
  }

  /// Counts a difference, and returns its kind.
  private String tally(KeyDifference difference) {
    if (!difference.hasFrom()) {
      added++;
      return "added";
    }
    if (!difference.hasTo()) {
      removed++;
      return "removed";
    }
    changed++;
    return "changed";
  }

  private static String label(String key, RevisionTime revision) {
    return key + "\trevision " + revision.getRevision();
  }

  private void printValues(KeyDifference difference) {
    Value before = difference.getFrom().getValue();
    Value after = difference.getTo().getValue();
    if (isBinary(before) || isBinary(after)) {
      context.println(
          "Binary value: %s before, %s after."
              .formatted(
                  difference.hasFrom() ? size(before.getSize()) : "absent",
                  difference.hasTo() ? size(after.getSize()) : "absent"));
      return;
    }
    List<String> hunks =
        JsonDiff.hunks(
            SurrogateEscape.decode(before.getContent()),
            SurrogateEscape.decode(after.getContent()),
            before.hasKubernetes() || after.hasKubernetes());
    hunks.forEach(line -> context.println(Escaping.line(line)));
    boolean isTruncated = before.getTruncated() || after.getTruncated();
    if (isTruncated) {
      context.println("The value is truncated, so only its beginning was compared.");
    }
    if (before.getMasked() || after.getMasked()) {
      context.println(
          hunks.isEmpty() && !isTruncated
              ? "The Secret's masked data or managedFields changed. Use --show-secrets to see more."
              : "The Secret's data is masked. Use --show-secrets to compare it too.");
    } else if (hunks.isEmpty() && !isTruncated) {
      context.println(
          before.getSize() + after.getSize() == 0
              ? "The value is empty."
              : "The values differ only in their formatting"
                  + (after.hasKubernetes() ? " or managedFields." : "."));
    }
  }

  private static boolean isBinary(Value value) {
    return value.getFormat() == Value.Format.BINARY && value.getSize() > 0;
  }
}
