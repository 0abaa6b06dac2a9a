package io.kvorum.cli.admin;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.cli.command.UsageHints;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "rollback",
    description = "Return keys to an earlier revision. Shows a preview and asks first.")
final class RollbackCommand implements Runnable, RollbackOptions.Wording, UsageHints {
  private static final long FIRST_CHANGE = 2;

  private final CommandContext context;

  @Option(
      names = "--to",
      paramLabel = "<when>",
      description =
          "A revision, a time (14:05 or RFC 3339) or an age (10m). With --backup, the default is its end.")
  private RevisionArgument target = RevisionArgument.none();

  @Mixin private BackupOption backup = new BackupOption();
  @Mixin private RollbackOptions options;

  RollbackCommand(CommandContext context) {
    this.context = context;
    this.options = new RollbackOptions(context, "--to");
  }

  @Override
  public Map<String, String> hints() {
    return Map.of(
        "--rev",
        "To return to a revision, use --to. To revert given revisions, use 'kvorum ctl undo --rev'.");
  }

  @Override
  public void run() {
    options.validate();
    if (target.equals(RevisionArgument.none()) && backup.location().isEmpty()) {
      throw CommandException.badArguments("give the revision to return to with --to, or --backup");
    }
    if (!options.selector().isRestricted()) {
      throw CommandException.badArguments(
          "name a key, or use --glob, --namespace, or --author; --prefix '' selects all");
    }
    AdminSession session = new AdminSession(context);
    RevisionArgument revision = backup.location().isPresent() ? target : withinHistory(session);
    try (HistoryProvider source = backup.open(session, context)) {
      options.run(session, source, RollbackRequest.newBuilder().setTo(revision.selector()), this);
    }
  }

  /// A time before the first write selects the empty store, and nobody means to delete every key by
  /// guessing an age. The useful reading is to bring back what the latest change has destroyed.
  private RevisionArgument withinHistory(AdminSession session) {
    if (target instanceof RevisionArgument.Revision || target.resolve(session::client) > 1) {
      return target;
    }
    long latest = options.findLatestChange(session);
    if (latest <= FIRST_CHANGE) {
      throw new CommandException(
          "the store was empty at that time; to delete the keys, use --to 1");
    }
    context.warn(
        "The cluster is younger than that, so this returns to just before the latest change.");
    return new RevisionArgument.Revision(latest - 1);
  }

  @Override
  public String intent(RollbackResponse preview) {
    boolean isBeginning = preview.getTo().getRevision() == 1;
    return "Rolling back %s to %s%s"
        .formatted(
            options.selector().describe(),
            Humanize.revision(preview.getTo()),
            backup
                .location()
                .map(file -> " of " + file)
                .orElse(isBeginning ? ", when the store was empty," : ""));
  }

  @Override
  public List<String> command(RollbackResponse preview) {
    List<String> words = new ArrayList<>(List.of("rollback"));
    words.addAll(backup.toArguments());
    words.addAll(List.of("--to", Long.toString(preview.getTo().getRevision())));
    return words;
  }
}
