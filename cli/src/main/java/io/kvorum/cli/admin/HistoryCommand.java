package io.kvorum.cli.admin;

import static io.kvorum.cli.admin.Humanize.size;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.KeyChange;
import io.kvorum.proto.admin.RevisionInfo;
import io.kvorum.proto.admin.Value;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "history", description = "Show who changed which keys and when, newest first.")
final class HistoryCommand implements Runnable {
  private static final int PREVIEW_BYTES = 48;

  private final CommandContext context;

  @Mixin private SelectorOptions selector = new SelectorOptions("--since");
  @Mixin private BackupOption backup = new BackupOption();

  @Option(
      names = "--since",
      paramLabel = "<when>",
      description = "Only changes after this revision, time or age.")
  private RevisionArgument since = RevisionArgument.none();

  @Option(
      names = "--until",
      paramLabel = "<when>",
      description = "Only changes up to this revision, time or age.")
  private RevisionArgument until = RevisionArgument.none();

  @Option(
      names = "--limit",
      description = "Show at most this many changes (default: 100; 0 for all).")
  private long limit = 100;

  @Mixin private SecretsOption secrets = new SecretsOption();

  HistoryCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    AdminSession session = new AdminSession(context);
    int valueBytes = session.printer().isJson() ? SecretsOption.MAX_VALUE_BYTES : PREVIEW_BYTES;
    HistoryRequest request =
        HistoryRequest.newBuilder()
            .setSelector(selector.selector())
            .setSince(since.selector())
            .setUntil(until.selector())
            .setLimit(limit)
            .setValues(secrets.values(valueBytes))
            .build();
    TextTable table =
        new TextTable(
            context::println, ">REVISION", "TIME", "USER", "CHANGE", "KEY", ">SIZE", "VALUE");
    Consumer<HistoryResponse> asText =
        response -> {
          response.getChangesList().forEach(change -> add(table, change));
          table.flush();
        };
    HistoryResponse last;
    try (HistoryProvider source = backup.open(session, context)) {
      last = source.history(request, response -> session.printer().print(response, asText));
    }

    if (table.isEmpty() && !session.printer().isJson()) {
      context.warn("No changes" + selector.wideningHint().map("; "::concat).orElse("") + ".");
    }
    if (last.getMore()) {
      context.warn("There are older changes. Use --limit 0 to see them all.");
    } else if (last.getRetainedRevision() > 0 && since.equals(RevisionArgument.none())) {
      context.warn(
          "The history before revision " + last.getRetainedRevision() + " is no longer kept.");
    }
  }

  private static void add(TextTable table, KeyChange change) {
    RevisionInfo revision = change.getRevision();
    boolean isPut = change.hasVersion();
    Value value = change.getVersion().getValue();
    table.add(
        revision.getRevision(),
        Humanize.time(revision.getTimeMillis()),
        Humanize.author(revision),
        !isPut ? "delete" : change.getVersion().getVersion() == 1 ? "create" : "update",
        Escaping.key(change.getKey()),
        isPut ? size(value.getSize()) : "",
        isPut ? Humanize.preview(value) : "");
  }
}
