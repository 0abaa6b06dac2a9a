package io.kvorum.cli.admin;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.proto.admin.RevisionInfo;
import io.kvorum.proto.admin.RollbackAction;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.RollbackSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/// Prints the preview, progress and result of one rollback.
///
/// Thread-safe, because a response can still arrive while an interruption is being reported.
final class RollbackPrinter {
  /// Without a terminal, progress is printed this many times at most.
  private static final int PROGRESS_STEPS = 10;

  private final CommandContext context;
  private final ResponsePrinter printer;
  private final List<RollbackAction> planned = new ArrayList<>();
  private final List<Long> writtenRevisions = new ArrayList<>();
  private final TextTable conflicts;
  private RollbackSummary plan = RollbackSummary.getDefaultInstance();
  private RollbackSummary progress = RollbackSummary.getDefaultInstance();
  private boolean isOnProgressLine;
  private boolean hasEnded;

  RollbackPrinter(CommandContext context, ResponsePrinter printer) {
    this.context = context;
    this.printer = printer;
    this.conflicts = new TextTable(context::println, "NOT ROLLED BACK", "KEY");
  }

  static long written(RollbackSummary summary) {
    return summary.getRestored() + summary.getReverted() + summary.getDeleted();
  }

  /// The groups of a preview, with what destroys data first.
  private enum Group {
    DELETE("delete", RollbackSummary::getDeleted),
    OVERWRITE("overwrite", RollbackSummary::getReverted),
    RESTORE("restore", RollbackSummary::getRestored),
    CONFLICT("conflict", RollbackSummary::getConflicts),
    CHANGED("skip (changed)", RollbackSummary::getSkippedChanged),
    LEASED("skip (leased)", RollbackSummary::getSkippedLeased),
    DENIED("skip (denied)", RollbackSummary::getSkippedDenied);

    private final String label;

    @SuppressWarnings("ImmutableEnumChecker") // a method reference
    private final ToLongFunction<RollbackSummary> total;

    Group(String label, ToLongFunction<RollbackSummary> total) {
      this.label = label;
      this.total = total;
    }

    static Group of(RollbackAction action) {
      return switch (action.getResult()) {
        case APPLIED ->
            switch (action.getKind()) {
              case DELETE -> DELETE;
              case RESTORE -> RESTORE;
              case REVERT, UNRECOGNIZED -> OVERWRITE;
            };
        case SKIPPED_CHANGED -> CHANGED;
        case SKIPPED_LEASED -> LEASED;
        case SKIPPED_DENIED -> DENIED;
        case CONFLICT, UNRECOGNIZED -> CONFLICT;
      };
    }
  }

  synchronized void addPreview(RollbackResponse response) {
    plan = response.getSummary();
    printer.print(response, _ -> planned.addAll(response.getActionsList()));
  }

  /// Prints the totals, and then the keys.
  synchronized void printPlan(String intent, boolean includesLeased) {
    if (written(plan) == 0) {
      printer.note(intent + " changes nothing.");
    } else {
      printer.note(
          "%s changes %s: it deletes %s, overwrites %s, and restores %s."
              .formatted(
                  intent,
                  Humanize.count(written(plan), "key"),
                  Humanize.number(plan.getDeleted()),
                  Humanize.number(plan.getReverted()),
                  Humanize.number(plan.getRestored())));
      printer.note(
          plan.getAtomic()
              ? "It is atomic: all writes fit in one transaction."
              : "It is not atomic, but can be resumed if it stops.");
    }
    noteSkipped(plan.getSkippedChanged(), "with a later change.");
    noteSkipped(
        plan.getSkippedLeased(),
        includesLeased
            ? "of a lock, which nobody would release."
            : "with a lease, or of a durable permit (see --include-leased).");
    noteSkipped(plan.getSkippedDenied(), "that you may not write.");
    if (!planned.isEmpty()) {
      printer.note("");
      printKeys();
    }
  }

  private void noteSkipped(long keys, String reason) {
    if (keys > 0) {
      printer.note("It skips " + Humanize.count(keys, "key") + " " + reason);
    }
  }

  private void printKeys() {
    TextTable table = new TextTable(context::println, "ACTION", "KEY", "LAST CHANGED", "BY");
    for (Group group : Group.values()) {
      List<RollbackAction> actions =
          planned.stream().filter(action -> Group.of(action) == group).toList();
      for (RollbackAction action : actions) {
        RevisionInfo change = action.getLastChange();
        table.add(
            group.label,
            Escaping.key(action.getKey()),
            Humanize.time(change.getTimeMillis()),
            Humanize.author(change));
      }
      long unlisted = group.total.applyAsLong(plan) - actions.size();
      if (unlisted > 0) {
        table.add(group.label, "(" + Humanize.number(unlisted) + " more; see --limit)");
      }
    }
    table.flush();
  }

  /// Unlike the preview, this ignores a closed stdout, which is no reason to stop halfway.
  synchronized void printProgress(RollbackResponse response) {
    if (hasEnded) {
      return;
    }
    writtenRevisions.addAll(response.getWrittenRevisionsList());
    long before = written(progress);
    progress = response.getSummary();
    if (printer.isJson()) {
      context.println(ResponsePrinter.toJson(response));
      context.host().out().flush();
      return;
    }
    for (RollbackAction action : response.getActionsList()) {
      if (action.getResult() == RollbackAction.Result.CONFLICT) {
        endProgressLine();
        conflicts.add(Group.CONFLICT.label, Escaping.key(action.getKey()));
        conflicts.flush();
      }
    }
    if (progress.getState() == RollbackSummary.State.RUNNING && written(progress) > before) {
      printProgressLine(before);
    }
  }

  private void printProgressLine(long writtenBefore) {
    long total = written(plan);
    String line = Humanize.number(written(progress)) + " of " + Humanize.count(total, "key");
    if (context.host().isTerminal().getAsBoolean()) {
      context.host().out().flush();
      context.host().err().print("\r" + line);
      context.host().err().flush();
      isOnProgressLine = true;
    } else if (written(progress) * PROGRESS_STEPS / total
        > writtenBefore * PROGRESS_STEPS / total) {
      context.warn(line);
    }
  }

  private void endProgressLine() {
    if (isOnProgressLine) {
      isOnProgressLine = false;
      context.host().err().print("\r\u001b[K");
      context.host().err().flush();
    }
  }

  synchronized void printResult() {
    end();
    long lateChanges = progress.getSkippedChanged() - plan.getSkippedChanged();
    if (lateChanges > 0) {
      printer.note(
          "Skipped " + Humanize.count(lateChanges, "key") + " that changed after the preview.");
    }
    if (written(progress) == 0) {
      printer.note("Nothing was written.");
      return;
    }
    printer.note(
        "Rolled back %s%s: %s restored, %s overwritten, %s deleted."
            .formatted(
                written(progress) < written(plan)
                    ? Humanize.number(written(progress)) + " of "
                    : "",
                Humanize.count(Math.max(written(plan), written(progress)), "key"),
                Humanize.number(progress.getRestored()),
                Humanize.number(progress.getReverted()),
                Humanize.number(progress.getDeleted())));
  }

  synchronized void printInterruption() {
    end();
    printer.note(
        "The rollback stopped after writing at least %s of %s."
            .formatted(Humanize.number(written(progress)), Humanize.count(written(plan), "key")));
  }

  private void end() {
    hasEnded = true;
    endProgressLine();
    context.warn("");
  }

  /// Returns the revisions that the rollback is known to have written.
  synchronized List<Long> writtenRevisions() {
    return List.copyOf(writtenRevisions);
  }

  void printCommand(String purpose, String command) {
    printer.note(purpose);
    printer.note("  " + command);
  }
}
