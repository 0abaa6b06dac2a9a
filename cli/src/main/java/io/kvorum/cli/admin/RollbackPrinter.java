package io.kvorum.cli.admin;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.proto.admin.RollbackAction;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.RollbackSummary;
import java.util.Locale;

/// Prints the preview, progress and result of one rollback.
///
/// Thread-safe, because a response can still arrive while an interruption is being reported.
final class RollbackPrinter {
  /// Without a terminal, progress is printed this many times at most.
  private static final int PROGRESS_STEPS = 10;

  private final CommandContext context;
  private final ResponsePrinter printer;
  private final TextTable planned;
  private final TextTable conflicts;
  private RollbackSummary plan = RollbackSummary.getDefaultInstance();
  private RollbackSummary progress = RollbackSummary.getDefaultInstance();
  private long listedKeys;
  private boolean isOnProgressLine;
  private boolean hasEnded;

  RollbackPrinter(CommandContext context, ResponsePrinter printer) {
    this.context = context;
    this.printer = printer;
    this.planned = new TextTable(context::println, "ACTION", "KEY");
    this.conflicts = new TextTable(context::println, "NOT ROLLED BACK", "KEY");
  }

  static long written(RollbackSummary summary) {
    return summary.getRestored() + summary.getReverted() + summary.getDeleted();
  }

  synchronized void printPreview(RollbackResponse response) {
    plan = response.getSummary();
    listedKeys += response.getActionsCount();
    printer.print(
        response,
        _ -> {
          for (RollbackAction action : response.getActionsList()) {
            // Padded, so that later responses cannot widen the column.
            planned.add("%-13s".formatted(describe(action)), Escaping.key(action.getKey()));
          }
          planned.flush();
        });
  }

  private static String describe(RollbackAction action) {
    return switch (action.getResult()) {
      case APPLIED -> action.getKind().name().toLowerCase(Locale.ROOT);
      case SKIPPED_LEASED -> "skip (leased)";
      case SKIPPED_DENIED -> "skip (denied)";
      case CONFLICT, UNRECOGNIZED -> "conflict";
    };
  }

  synchronized void printPlan(ByteString prefix, RollbackResponse preview) {
    long unlisted = written(plan) + plan.getSkippedLeased() + plan.getSkippedDenied() - listedKeys;
    if (!planned.isEmpty()) {
      if (unlisted > 0) {
        printer.note("... and " + Humanize.number(unlisted) + " more (--limit 0 lists them all)");
      }
      printer.note("");
    }
    String intent =
        "Rolling back %s to %s"
            .formatted(
                prefix.isEmpty() ? "the whole store" : Escaping.key(prefix),
                Humanize.revision(preview.getTo()));
    if (written(plan) == 0) {
      printer.note(intent + " changes nothing.");
    } else {
      printer.note(intent + " changes " + Humanize.count(written(plan), "key") + ".");
      printer.note(
          plan.getAtomic()
              ? "It is atomic: all writes fit in one transaction."
              : "It is not atomic: it takes several transactions, but can be resumed if it stops.");
    }
    if (plan.getSkippedLeased() > 0) {
      printer.note(
          "It skips %s with a lease, which might be in use as a lock (see --include-leased)."
              .formatted(Humanize.count(plan.getSkippedLeased(), "key")));
    }
    if (plan.getSkippedDenied() > 0) {
      printer.note(
          "It skips "
              + Humanize.count(plan.getSkippedDenied(), "key")
              + " that you may not write.");
    }
  }

  /// Unlike the preview, this ignores a closed stdout, which is no reason to stop halfway.
  synchronized void printProgress(RollbackResponse response) {
    if (hasEnded) {
      return;
    }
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
        conflicts.add(describe(action), Escaping.key(action.getKey()));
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
    if (written(progress) == 0) {
      printer.note("Nothing was written.");
      return;
    }
    printer.note(
        "Rolled back %s%s: %s restored, %s reverted, %s deleted."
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

  void printCommand(String purpose, String command) {
    printer.note(purpose);
    printer.note("  " + command);
  }
}
