package io.kvorum.cli.admin;

import static io.kvorum.cli.admin.Humanize.size;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.client.core.AdminClient;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.KeyChange;
import io.kvorum.proto.admin.RevisionInfo;
import io.kvorum.proto.admin.Value;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "history", description = "Show who changed a key or prefix and when, newest first.")
final class HistoryCommand implements Runnable {
  private static final int PREVIEW_BYTES = 48;

  private final CommandContext context;

  @Parameters private ByteString key = ByteString.EMPTY;

  @Option(names = "--prefix", description = "Include all keys that start with <key>.")
  private boolean prefix;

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
            .setKey(key)
            .setPrefix(prefix)
            .setSince(since.selector())
            .setUntil(until.selector())
            .setLimit(limit)
            .setValues(secrets.values(valueBytes))
            .build();
    TextTable table =
        new TextTable(
            context::println, ">REVISION", "TIME", "USER", "CHANGE", "KEY", ">SIZE", "VALUE");
    HistoryResponse last =
        session.printStream(
            AdminClient::history,
            request,
            response -> {
              response.getChangesList().forEach(change -> add(table, change));
              table.flush();
            });
    if (table.isEmpty() && !session.printer().isJson()) {
      context.warn(prefix ? "No changes." : "No changes. For a prefix, add --prefix.");
    }
    if (last.getMore()) {
      context.warn("There are older changes. Use --limit 0 to see them all.");
    } else if (last.getCompactRevision() > 0 && since.equals(RevisionArgument.none())) {
      context.warn("The history before revision " + last.getCompactRevision() + " is compacted.");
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
