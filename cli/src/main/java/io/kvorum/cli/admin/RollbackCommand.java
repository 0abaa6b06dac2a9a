package io.kvorum.cli.admin;

import static io.kvorum.cli.command.Rpcs.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.cli.command.Rpcs;
import io.kvorum.cli.command.SurrogateEscape;
import io.kvorum.client.core.AdminClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.RollbackSummary;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/// Previews a rollback, asks for confirmation, and runs it.
///
/// The run uses the target and base revisions of the preview. It therefore does no more than the
/// preview showed, even if the target was given as an age, or if keys change in the meantime.
@Command(
    name = "rollback",
    description = "Return a prefix to an earlier revision. Shows a preview and asks first.")
final class RollbackCommand implements Runnable {
  private final CommandContext context;

  @SuppressWarnings("NullAway.Init") // injected by picocli
  @Spec
  private CommandSpec spec;

  @Option(names = "--prefix", required = true, description = "The prefix; '' for the whole store.")
  private ByteString prefix = ByteString.EMPTY;

  @Option(
      names = "--to",
      required = true,
      paramLabel = "<when>",
      description = "A revision, a time (14:05 or RFC 3339) or an age (10m).")
  private RevisionArgument target = RevisionArgument.none();

  @Option(names = "--dry-run", description = "Only show the preview.")
  private boolean dryRun;

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask for confirmation.")
  private boolean confirmed;

  @Option(
      names = "--include-leased",
      description = "Also roll back keys with a lease, which might be locks.")
  private boolean includeLeased;

  @Option(
      names = "--limit",
      description = "List this many keys to write, and to skip (default: 20; 0 for all).")
  private long limit = 20;

  RollbackCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    AdminSession session = new AdminSession(context);
    RollbackPrinter printer = new RollbackPrinter(context, session.printer());
    RollbackRequest.Builder request =
        RollbackRequest.newBuilder()
            .setPrefix(prefix)
            .setTo(target.selector())
            .setIncludeLeased(includeLeased)
            .setReportLimit(limit);

    RollbackResponse preview =
        session.readStream(
            AdminClient::rollback, request.setDryRun(true).build(), printer::printPreview);
    if (preview.getSummary().getState() != RollbackSummary.State.COMPLETE) {
      throw new CommandException(
          "revision %d was compacted, or keys changed, during the preview; nothing was written"
              .formatted(preview.getTo().getRevision()));
    }
    printer.printPlan(prefix, preview);
    if (dryRun) {
      return;
    }
    if (RollbackPrinter.written(preview.getSummary()) == 0) {
      requireAllPermitted(preview.getSummary());
      return;
    }
    if (!confirmed) {
      confirm();
    }
    request
        .setDryRun(false)
        .setTo(RevisionSelector.newBuilder().setRevision(preview.getTo().getRevision()))
        .setBaseRevision(preview.getBaseRevision());
    execute(session, request.build(), printer);
  }

  private void confirm() {
    if (!context.host().isTerminal().getAsBoolean()) {
      throw CommandException.invalidInput(
          "cannot ask for confirmation without a terminal; use --yes to roll back");
    }
    context.host().out().flush();
    context.host().err().print("Roll back? [y/N] ");
    context.host().err().flush();
    try {
      String answer =
          new BufferedReader(new InputStreamReader(context.host().in(), UTF_8)).readLine();
      if (answer == null || !answer.strip().matches("(?i)y|yes")) {
        throw new CommandException("canceled; nothing was written");
      }
    } catch (IOException e) {
      throw new CommandException(e);
    }
  }

  private void execute(AdminSession session, RollbackRequest request, RollbackPrinter printer) {
    CompletableFuture<RollbackResponse> call =
        session.startStream(AdminClient::rollback, request, printer::printProgress);
    CommandException interrupted = new CommandException(ExitCode.INTERRUPTED, "interrupted");
    var _ =
        context.host().trapSignals().get().thenRun(() -> call.completeExceptionally(interrupted));
    RollbackSummary summary;
    try {
      summary = await(call).getSummary();
    } catch (RpcException | CommandException e) {
      printer.printInterruption();
      printer.printCommand("To resume:", resumeCommand(request));
      printer.printCommand("To undo what was written:", undoCommand(request));
      throw new CommandException(
          ExitCode.INTERRUPTED,
          e instanceof RpcException failure
              ? Rpcs.describe(failure)
              : String.valueOf(e.getMessage()));
    }
    printer.printResult();
    if (RollbackPrinter.written(summary) > 0) {
      printer.printCommand("To undo this rollback:", undoCommand(request));
    }
    if (summary.getState() == RollbackSummary.State.COMPACTED) {
      throw new CommandException(
          ("revision %d was compacted, so the rollback cannot be resumed; the remaining keys can be"
                  + " recovered only from a backup")
              .formatted(request.getTo().getRevision()));
    }
    if (summary.getConflicts() > 0) {
      printer.printCommand("To resume, and overwrite those changes too:", resumeCommand(request));
      throw new CommandException(
          Humanize.count(summary.getConflicts(), "key") + " changed after the preview");
    }
    requireAllPermitted(summary);
  }

  private static void requireAllPermitted(RollbackSummary summary) {
    if (summary.getSkippedDenied() > 0) {
      throw new CommandException(
          "permission denied for " + Humanize.count(summary.getSkippedDenied(), "key"));
    }
  }

  private String resumeCommand(RollbackRequest request) {
    return commandTo(request.getTo().getRevision());
  }

  private String undoCommand(RollbackRequest request) {
    return commandTo(request.getBaseRevision());
  }

  /// Returns a command line for the same cluster, user and prefix. It omits passwords and tokens.
  private String commandTo(long revision) {
    List<String> words = new ArrayList<>(List.of("kvorum", "ctl"));
    ParseResult root = spec.root().commandLine().getParseResult();
    for (ParseResult level : List.of(root, root.subcommand())) {
      for (OptionSpec option : level.matchedOptionsSet()) {
        String name = option.longestName();
        if (option.scopeType() == ScopeType.INHERIT
            && !List.of("--password", "--auth-jwt-token", "--command-timeout").contains(name)) {
          words.add(name + formatValue(option));
        }
      }
    }
    words.addAll(
        List.of(
            "rollback",
            "--prefix",
            SurrogateEscape.decode(prefix),
            "--to",
            Long.toString(revision)));
    if (includeLeased) {
      words.add("--include-leased");
    }
    return words.stream().map(Escaping::shellWord).collect(joining(" "));
  }

  private static String formatValue(OptionSpec option) {
    List<String> values = option.originalStringValues();
    if (values.isEmpty()) {
      return "";
    }
    String value = option.isMultiValue() ? String.join(",", values) : values.getLast();
    return "=" + (option.longestName().equals("--user") ? value.split(":", 2)[0] : value);
  }
}
