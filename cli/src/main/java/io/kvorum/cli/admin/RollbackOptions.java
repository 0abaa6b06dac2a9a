package io.kvorum.cli.admin;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.command.Rpcs;
import io.kvorum.cli.output.ShellWord;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.KeyChange;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.RollbackSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/// The options that `rollback` and `undo` share, and the procedure behind both: preview, ask for
/// confirmation, and run.
///
/// The run uses the target and base revisions of the preview. It therefore does no more than the
/// preview showed, even if the target was given as an age, or if keys change in the meantime.
final class RollbackOptions {
  private final CommandContext context;

  @SuppressWarnings("NullAway.Init") // injected by picocli
  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Mixin private SelectorOptions selector;

  @Option(names = "--dry-run", description = "Only show the preview.")
  private boolean dryRun;

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask for confirmation. Not allowed with <range_end>.")
  private boolean confirmed;

  @Option(
      names = "--include-leased",
      description = "Also write keys with a lease, which their owners might still use.")
  private boolean includeLeased;

  @Option(
      names = "--limit",
      description = "List this many keys for each action (default: 10; 0 for all).")
  private long limit = 10;

  /// What distinguishes the commands, given the preview.
  interface Wording {
    /// Returns the subject of the preview, such as `Rolling back /app/ to revision 17`.
    String intent(RollbackResponse preview);

    /// Returns the command's name and its own arguments, with revision numbers in place of times.
    List<String> command(RollbackResponse preview);
  }

  /// @param revisionOption the option with which the command takes a revision
  RollbackOptions(CommandContext context, String revisionOption) {
    this.context = context;
    this.selector = new SelectorOptions(revisionOption);
  }

  /// Rejects a command line that probably selects something other than what was meant.
  void validate() {
    // The parser keeps the last value, as etcdctl does.
    for (OptionSpec option : spec.options()) {
      if (!option.inherited()
          && !option.isMultiValue()
          && option.arity().min() > 0
          && option.originalStringValues().size() > 1) {
        throw CommandException.badArguments(option.longestName() + " can be given only once");
      }
    }
    // Nothing but the preview tells a range from what was meant as two keys.
    if (selector.hasRangeEnd() && confirmed && !dryRun) {
      throw CommandException.badArguments(
          "two keys select the whole range between them, so --yes is not allowed; omit it to confirm the preview, or run the command once for each key");
    }
  }

  SelectorOptions selector() {
    return selector;
  }

  /// Returns the revision of the latest selected change.
  long findLatestChange(AdminSession session) {
    List<KeyChange> latest = new ArrayList<>();
    session.history(
        HistoryRequest.newBuilder().setSelector(selector.selector()).setLimit(1).build(),
        response -> latest.addAll(response.getChangesList()));
    if (latest.isEmpty()) {
      throw new CommandException(
          "the history that you can read has no change to "
              + selector.describeKeys()
              + selector.author().map(" by "::concat).orElse("")
              + otherMeaning().map("; "::concat).orElse(""));
    }
    return latest.getFirst().getRevision().getRevision();
  }

  /// Returns advice for an argument that may not have been meant as a single key.
  private Optional<String> otherMeaning() {
    return selector
        .singleKey()
        .map(ByteString::toStringUtf8)
        .filter(key -> spec.findOption("--rev") != null && RevisionSpan.resemblesList(key))
        .map("for a revision, use --rev "::concat)
        .or(selector::wideningHint);
  }

  /// @param request has the revisions
  void run(
      AdminSession session,
      HistoryProvider source,
      RollbackRequest.Builder request,
      Wording wording) {
    RollbackPrinter printer = new RollbackPrinter(context, session.printer());
    request
        .mergeSelector(selector.selector())
        .setIncludeLeased(includeLeased)
        .setReportLimit(limit);
    RollbackResponse preview =
        source.rollback(
            request.setDryRun(true).build(), printer::addPreview, new CompletableFuture<>());
    if (preview.getSummary().getState() != RollbackSummary.State.COMPLETE) {
      throw new CommandException(
          "revision %d was dropped, or keys changed, during the preview; nothing was written"
              .formatted(preview.getTo().getRevision()));
    }
    printer.printPlan(wording.intent(preview), includeLeased);
    if (isEmpty(preview.getSummary())) {
      otherMeaning()
          .ifPresent(hint -> context.warn("The argument selects a single key; " + hint + "."));
    }
    if (selector.namespaceKey().isPresent() && !preview.getSummary().getAtomic()) {
      context.warn(
          "Stop kube-controller-manager first, or it may delete objects that return before their owners.");
    }
    if (dryRun) {
      return;
    }
    if (RollbackPrinter.written(preview.getSummary()) == 0) {
      requireAllPermitted(preview.getSummary());
      return;
    }
    if (!confirmed) {
      Confirmation.ask(context);
    }

    request
        .setDryRun(false)
        .setTo(RevisionSelector.newBuilder().setRevision(preview.getTo().getRevision()))
        .setBaseRevision(preview.getBaseRevision());
    String resume = commandLine(wording.command(preview), selector.arguments());
    CompletableFuture<?> interruption =
        context
            .host()
            .trapSignals()
            .get()
            .thenCompose(_ -> CompletableFuture.failedFuture(new CommandException("interrupted")));
    RollbackResponse result;
    try {
      result = source.rollback(request.build(), printer::printProgress, interruption);
    } catch (RpcException | CommandException e) {
      printer.printInterruption();
      printer.printCommand("To resume:", resume);
      printUndo("To undo what is known to have been written:", printer);
      throw new CommandException(
          ExitCode.INTERRUPTED,
          e instanceof RpcException failure
              ? Rpcs.describe(failure)
              : String.valueOf(e.getMessage()));
    }
    report(result, resume, printer);
  }

  /// Returns whether a preview has found no key, not even one to skip.
  private static boolean isEmpty(RollbackSummary plan) {
    long skipped = plan.getSkippedChanged() + plan.getSkippedLeased() + plan.getSkippedDenied();
    return RollbackPrinter.written(plan) + skipped == 0;
  }

  private void report(RollbackResponse result, String resume, RollbackPrinter printer) {
    RollbackSummary summary = result.getSummary();
    printer.printResult();
    printUndo("To undo this:", printer);
    if (summary.getState() == RollbackSummary.State.COMPACTED) {
      throw new CommandException(
          "revision %d is no longer kept; recover the remaining keys with 'rollback --backup'"
              .formatted(result.getTo().getRevision()));
    }
    if (summary.getConflicts() > 0) {
      printer.printCommand("To resume, and overwrite those changes too:", resume);
      throw new CommandException(
          Humanize.count(summary.getConflicts(), "key") + " changed after the preview");
    }
    requireAllPermitted(summary);
  }

  /// Names each revision, because other clients can have written in between.
  private void printUndo(String purpose, RollbackPrinter printer) {
    List<Long> written = printer.writtenRevisions();
    if (!written.isEmpty()) {
      printer.printCommand(
          purpose,
          commandLine(
              List.of("undo", "--rev", RevisionSpan.formatList(written)), selector.keyArguments()));
    }
  }

  private static void requireAllPermitted(RollbackSummary summary) {
    if (summary.getSkippedDenied() > 0) {
      throw new CommandException(
          "permission denied for " + Humanize.count(summary.getSkippedDenied(), "key"));
    }
  }

  /// Returns a command line for the same cluster and user. It omits passwords and tokens.
  private String commandLine(List<String> command, List<String> selection) {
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
    words.addAll(command);
    if (includeLeased) {
      words.add("--include-leased");
    }
    words.addAll(selection);
    return words.stream().map(ShellWord::of).collect(joining(" "));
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
