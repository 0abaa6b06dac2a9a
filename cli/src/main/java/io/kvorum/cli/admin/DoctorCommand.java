package io.kvorum.cli.admin;

import static io.kvorum.cli.admin.Humanize.size;
import static io.kvorum.cli.command.Rpcs.await;

import io.grpc.Status;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.command.Rpcs;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.admin.LeaderChange;
import io.kvorum.proto.health.Finding;
import io.kvorum.proto.health.MemberHealth;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;

/// Asks all endpoints at once, so that one that hangs cannot delay the verdict.
@Command(
    name = "doctor",
    description = {
      "Check the health of the cluster, even if it has no quorum.",
      "Exits with 0 if it is healthy, 1 after a warning, and 2 if it is critical or unreachable."
    })
final class DoctorCommand implements Callable<Integer> {
  private static final int EXIT_WARNING = 1;
  private static final int EXIT_CRITICAL = 2;
  private static final int LINE_WIDTH = 100;
  private static final String INDENT = " ".repeat("CRITICAL  ".length());
  private static final int MAX_LEADER_CHANGES = 5;

  /// A command in backticks counts as one word, so that it can be copied.
  private static final Pattern WORD = Pattern.compile("(?:`[^`]*+`|\\S)++");

  private final CommandContext context;

  DoctorCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    ResponsePrinter printer = new ResponsePrinter(context);
    DoctorResponse report = fetchReport();
    printer.print(report, this::print);
    return switch (report.getSeverity()) {
      case OK, INFO -> 0;
      case WARNING -> EXIT_WARNING;
      case CRITICAL, UNRECOGNIZED -> EXIT_CRITICAL;
    };
  }

  /// Returns the first report from a member that sees a quorum. An isolated member knows little
  /// about the others, so its report is the last resort.
  private DoctorResponse fetchReport() {
    Map<String, CompletableFuture<DoctorResponse>> calls = new LinkedHashMap<>();
    context
        .endpoints()
        .forEach(url -> calls.put(url, new AdminClient(context.client(url)).doctor()));
    CompletableFuture<DoctorResponse> withQuorum = new CompletableFuture<>();
    CompletableFuture<?>[] checks =
        calls.values().stream()
            .map(call ->
                call.thenApply(
                    report -> report.getFailureTolerance() >= 0 && withQuorum.complete(report)))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture.anyOf(withQuorum, CompletableFuture.allOf(checks))
        .exceptionally(_ -> null)
        .join();
    return withQuorum.isDone() ? withQuorum.join() : bestEffortReport(calls);
  }

  private DoctorResponse bestEffortReport(Map<String, CompletableFuture<DoctorResponse>> calls) {
    List<DoctorResponse> reports = new ArrayList<>();
    int exitCode = ExitCode.UNSUPPORTED;
    for (var call : calls.entrySet()) {
      try {
        reports.add(await(call.getValue()));
      } catch (RpcException e) {
        // A member that is not serving can refuse gRPC, but says why on /readyz.
        String problem =
            e.code() == Status.Code.UNAVAILABLE || e.code() == Status.Code.DEADLINE_EXCEEDED
                ? context
                    .clientBuilder(List.of(call.getKey()))
                    .probeState()
                    .orElseGet(() -> Rpcs.describe(e))
                : Rpcs.describe(e);
        context.warn(problem.contains(call.getKey()) ? problem : call.getKey() + ": " + problem);
        exitCode = Rpcs.isNotKvorum(e) ? exitCode : EXIT_CRITICAL;
      }
    }
    if (reports.isEmpty()) {
      throw new CommandException(exitCode, "no member returned a health report");
    }
    return Collections.max(reports, Comparator.comparingInt(DoctorResponse::getFailureTolerance));
  }

  private void print(DoctorResponse report) {
    printWrapped("", report.getVerdict());
    context.println("");
    for (Finding finding : report.getFindingsList()) {
      printWrapped("%-10s".formatted(finding.getSeverity()), finding.getMessage());
      if (!finding.getRemedy().isEmpty()) {
        printWrapped(INDENT, "Remedy: " + finding.getRemedy());
      }
    }
    context.println("");
    TextTable members =
        new TextTable(
            context::println,
            "MEMBER",
            "ID",
            "ROLE",
            ">INDEX",
            ">LAG",
            ">FSYNC",
            ">SIZE",
            ">QUOTA USED",
            ">UPTIME");
    Humanize.sortedByName(report.getMembersList(), MemberHealth::getMember)
        .forEach(member -> add(members, member));
    members.flush();
    // Every member has seen the first election.
    if (report.getLeaderChangesCount() > 1) {
      context.println("");
      printLeaderChanges(report.getLeaderChangesList());
    }
  }

  private static void add(TextTable table, MemberHealth member) {
    String name = Humanize.member(member.getMember());
    String id = Long.toHexString(member.getMember().getId());
    if (member.getRole() == MemberHealth.Role.UNREACHABLE) {
      String state = member.getState().replace('_', ' ');
      String silence = member.getSlow() ? "slow" : "unreachable";
      table.add(
          name, id, state.isEmpty() ? silence : "not connected (" + Humanize.name(state) + ")");
      return;
    }
    table.add(
        name,
        id,
        member.getLearner() ? "learner" : member.getRole().name().toLowerCase(Locale.ROOT),
        Humanize.number(member.getAppliedIndex()),
        Humanize.number(member.getLagEntries()),
        String.format(Locale.ROOT, "%.1f ms", member.getDiskLatencyMicros() / 1000.0),
        size(member.getSizeBytes()),
        Humanize.percent(member.getSizeBytes(), member.getQuotaBytes()),
        Humanize.duration(Duration.ofMillis(member.getUptimeMillis())));
  }

  private void printLeaderChanges(List<LeaderChange> changes) {
    TextTable table = new TextTable(context::println, "TIME", ">TERM", "LEADER");
    for (LeaderChange change : changes.stream().limit(MAX_LEADER_CHANGES).toList()) {
      table.add(
          Humanize.time(change.getTimeMillis()),
          change.getTerm(),
          change.hasLeader() ? Humanize.member(change.getLeader()) : "(none)");
    }
    if (changes.size() > MAX_LEADER_CHANGES) {
      table.add("(" + (changes.size() - MAX_LEADER_CHANGES) + " earlier; see -w json)");
    }
    table.flush();
  }

  /// Prints a paragraph after `label`, with a hanging indent.
  private void printWrapped(String label, String paragraph) {
    StringBuilder line = new StringBuilder(label);
    for (String word :
        WORD.matcher(Escaping.text(paragraph)).results().map(MatchResult::group).toList()) {
      if (line.length() > label.length() && line.length() + word.length() > LINE_WIDTH) {
        context.println(line.toString().stripTrailing());
        line = new StringBuilder(" ".repeat(label.length()));
      }
      line.append(word).append(' ');
    }
    context.println(line.toString().stripTrailing());
  }
}
