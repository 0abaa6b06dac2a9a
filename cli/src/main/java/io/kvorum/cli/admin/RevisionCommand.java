package io.kvorum.cli.admin;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.proto.admin.RevisionTime;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RevisionsResponse;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "revision",
    description = "Show how far back the history reaches, or the revision at some time.")
final class RevisionCommand implements Runnable {
  private final CommandContext context;

  @Parameters(
      arity = "0..1",
      paramLabel = "<when>",
      description = "A revision, a time (14:05 or RFC 3339) or an age (10m).")
  private @Nullable RevisionArgument when;

  RevisionCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    RevisionsRequest.Builder request = RevisionsRequest.newBuilder();
    if (when != null) {
      request.addSelectors(when.selector());
    }
    AdminSession session = new AdminSession(context);
    session.printer().print(await(session.admin().revisions(request.build())), this::print);
  }

  private void print(RevisionsResponse response) {
    TextTable table = new TextTable(context::println, "", ">REVISION", "TIME");
    add(table, "oldest", response.getOldest());
    response.getRevisionsList().forEach(revision -> add(table, "selected", revision));
    add(table, "current", response.getCurrent());
    table.flush();
    if (response.getCompactRevision() > response.getOldest().getRevision()) {
      context.warn(
          "For other clients, the history is compacted up to revision "
              + response.getCompactRevision()
              + ".");
    }
  }

  private static void add(TextTable table, String label, RevisionTime revision) {
    table.add(label, revision.getRevision(), Humanize.time(revision.getTimeMillis()));
  }
}
