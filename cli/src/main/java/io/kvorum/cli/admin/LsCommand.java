package io.kvorum.cli.admin;

import static io.kvorum.cli.admin.Humanize.size;

import com.google.protobuf.ByteString;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.proto.admin.Child;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "ls", description = "List the children of a prefix, with key counts and sizes.")
final class LsCommand implements Runnable {
  private final CommandContext context;

  @Mixin private PrefixArgument prefix = new PrefixArgument();

  @Option(
      names = "--separator",
      description = "The byte that ends a directory (default: /, and : until the first /).")
  private ByteString separator = ByteString.EMPTY;

  @Option(names = "--rev", description = "List at this revision, time or age, without sizes.")
  private RevisionArgument revision = RevisionArgument.none();

  @Option(names = "--limit", description = "Show at most this many children.")
  private long limit;

  LsCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    ListRequest request =
        ListRequest.newBuilder()
            .setPrefix(prefix.value())
            .setSeparator(separator)
            .setAt(revision.selector())
            .setLimit(limit)
            .build();
    AdminSession session = new AdminSession(context);
    TextTable table = new TextTable(context::println, ">KEYS", ">SIZE", "NAME");
    ListResponse last =
        session.printStream(
            AdminClient::list,
            request,
            response -> {
              response.getChildrenList().forEach(child -> add(table, child));
              table.flush();
            });
    if (last.getMore()) {
      context.warn("There are more children than --limit allows.");
    } else if (table.isEmpty() && !session.printer().isJson()) {
      context.warn("No keys.");
    }
  }

  private void add(TextTable table, Child child) {
    table.add(
        Humanize.number(child.getUsage().getKeys()),
        revision.equals(RevisionArgument.none())
            ? size(child.getUsage().getBytes())
            : Humanize.NONE,
        Escaping.key(child.getKey()));
  }
}
