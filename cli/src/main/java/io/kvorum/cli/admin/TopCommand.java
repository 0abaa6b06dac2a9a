package io.kvorum.cli.admin;

import static io.kvorum.cli.admin.Humanize.size;
import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.command.Rpcs;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.admin.ClientLoad;
import io.kvorum.proto.admin.MemberLoad;
import io.kvorum.proto.admin.PrefixLoad;
import io.kvorum.proto.admin.TopRequest;
import io.kvorum.proto.admin.TopResponse;
import io.kvorum.proto.health.Load;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(name = "top", description = "Show the load on the cluster, and where it comes from.")
final class TopCommand implements Runnable {
  private static final String CLEAR_SCREEN = "\u001b[H\u001b[J";
  private static final Duration MIN_INTERVAL = Duration.ofMillis(100);
  private static final List<String> RATE_TITLES =
      List.of(">READS/S", ">WRITES/S", ">OTHER/S", ">IN/S", ">OUT/S");

  /// The most that a member reports.
  private static final int MAX_LIMIT = 100;

  private final CommandContext context;

  @Option(names = "--interval", description = "Time between updates (default: 2s).")
  private Duration interval = Duration.ofSeconds(2);

  @Option(
      names = "--count",
      description = "Number of updates, or 0 for no limit (default: 0 on a terminal, otherwise 1).")
  private @Nullable Long count;

  @Option(names = "--limit", description = "Show this many clients and prefixes (default: 5).")
  private int limit = 5;

  TopCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    if (interval.compareTo(MIN_INTERVAL) < 0) {
      throw CommandException.badArguments("--interval must be at least 100ms");
    }
    if (limit < 1) {
      throw CommandException.badArguments("--limit must be positive");
    }
    if (count != null && count < 0) {
      throw CommandException.badArguments("--count must not be negative");
    }
    AdminSession session = new AdminSession(context);
    boolean isInteractive =
        !session.printer().isJson() && context.host().isTerminal().getAsBoolean();
    long updates = count != null ? count : isInteractive ? 0 : 1;
    // One more than is shown, to learn whether there are more.
    TopRequest request =
        TopRequest.newBuilder()
            .setLimit(session.printer().isJson() ? limit : Math.min(limit, MAX_LIMIT) + 1)
            .build();
    for (long update = 1; ; update++) {
      String separator = isInteractive && updates != 1 ? CLEAR_SCREEN : update > 1 ? "\n" : "";
      try {
        session.printer().print(await(session.admin().top(request)), top -> print(separator, top));
      } catch (RpcException e) {
        // Someone who is watching an incident wants the display to outlast a failing member.
        if (!isInteractive || update == 1 || update == updates) {
          throw e;
        }
        context.warn("Retrying: " + Rpcs.describe(e));
      }
      if (update == updates) {
        return;
      }
      pause();
    }
  }

  private void pause() {
    try {
      Thread.sleep(interval);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new CommandException(ExitCode.INTERRUPTED, "interrupted");
    }
  }

  private void print(String separator, TopResponse top) {
    long windowMillis = Math.max(1, top.getWindowMillis());
    context.println(
        "%sRevision %d, load over the last %s"
            .formatted(
                separator,
                top.getHeader().getRevision(),
                Humanize.duration(Duration.ofMillis(windowMillis))));

    TextTable members = table("MEMBER", "ROLE", ">CONNS", ">WATCHES");
    for (MemberLoad member : Humanize.sortedByName(top.getMembersList(), MemberLoad::getMember)) {
      String name = Humanize.member(member.getMember());
      if (member.getReachable()) {
        members.add(
            row(
                member.getLoad(),
                windowMillis,
                name,
                member.getLeader() ? "leader" : "follower",
                Humanize.number(member.getConnections()),
                Humanize.number(member.getWatches())));
      } else {
        members.add(name, "unreachable");
      }
    }

    TextTable clients = table("CLIENT", "USER", "USER AGENT");
    for (ClientLoad client : top.getClientsList().stream().limit(limit).toList()) {
      clients.add(
          row(
              client.getLoad(),
              windowMillis,
              Humanize.name(client.getHost()),
              Humanize.name(client.getPrincipal()),
              Humanize.name(client.getUserAgent())));
    }

    TextTable prefixes = table("PREFIX");
    for (PrefixLoad prefix : top.getPrefixesList().stream().limit(limit).toList()) {
      prefixes.add(row(prefix.getLoad(), windowMillis, Escaping.key(prefix.getPrefix())));
    }

    addOmission(clients, top.getClientsCount());
    addOmission(prefixes, top.getPrefixesCount());
    for (TextTable table : List.of(members, clients, prefixes)) {
      if (!table.isEmpty()) {
        context.println("");
        table.flush();
      }
    }
  }

  private void addOmission(TextTable table, int reported) {
    if (reported > limit) {
      table.add("(more; see --limit)");
    } else if (reported == MAX_LIMIT) {
      table.add("(only the busiest " + MAX_LIMIT + ")");
    }
  }

  private TextTable table(String... titles) {
    return new TextTable(
        context::println,
        Stream.concat(Stream.of(titles), RATE_TITLES.stream()).toArray(String[]::new));
  }

  private static Object[] row(Load load, long windowMillis, String... labels) {
    double seconds = windowMillis / 1000.0;
    Stream<String> rates =
        Stream.of(
            rate(load.getReads() / seconds),
            rate(load.getWrites() / seconds),
            rate(load.getOther() / seconds),
            size(Math.round(load.getReceivedBytes() / seconds)),
            size(Math.round(load.getSentBytes() / seconds)));
    return Stream.concat(Stream.of(labels), rates).toArray();
  }

  private static String rate(double perSecond) {
    return perSecond > 0 && perSecond < 10
        ? String.format(Locale.ROOT, "%.1f", perSecond)
        : Humanize.number(Math.round(perSecond));
  }
}
