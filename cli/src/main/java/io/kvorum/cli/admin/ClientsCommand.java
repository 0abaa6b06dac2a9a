package io.kvorum.cli.admin;

import static io.kvorum.cli.admin.Humanize.size;
import static io.kvorum.cli.command.Rpcs.await;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.output.Formatting;
import io.kvorum.client.core.RequestRange;
import io.kvorum.proto.admin.ClientsRequest;
import io.kvorum.proto.admin.ClientsResponse;
import io.kvorum.proto.admin.Connection;
import io.kvorum.proto.admin.MemberClients;
import io.kvorum.proto.admin.WatchInfo;
import io.kvorum.proto.health.Load;
import io.kvorum.proto.health.MemberRef;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "clients",
    description = "List the clients of all members, or their connections, watches, and leases.")
final class ClientsCommand implements Runnable {
  private static final int MAX_REPORTED_LEASES = 10;

  private final CommandContext context;

  @Option(
      names = "--connections",
      description = "List each connection with its watches and leases, instead of each client.")
  private boolean listsConnections;

  @Option(
      names = "--limit",
      description = "Cover this many connections per member (default: 1000).")
  private int limit = 1000;

  @Option(
      names = "--disconnect",
      paramLabel = "<id>",
      description = "Close this connection. The client is free to reconnect.")
  private @Nullable String disconnect;

  /// What the connections of one client have in common (spec/admin.md §5.1).
  private record Client(String host, String principal, String userAgent) {
    static Client of(Connection connection) {
      return new Client(
          connection.getAddress().replaceFirst(":\\d+$", ""),
          connection.getPrincipal(),
          connection.getUserAgent());
    }
  }

  ClientsCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    AdminSession session = new AdminSession(context);
    if (disconnect == null) {
      ClientsRequest request = ClientsRequest.newBuilder().setLimit(limit).build();
      session
          .printer()
          .print(
              await(session.admin().clients(request)),
              listsConnections ? this::printConnections : this::printClients);
    } else {
      long id = parseId(disconnect);
      session
          .printer()
          .print(
              await(session.admin().disconnect(id)),
              _ -> context.println("Closed connection " + Long.toHexString(id) + "."));
    }
  }

  private static long parseId(String text) {
    try {
      return Long.parseUnsignedLong(text, 16);
    } catch (NumberFormatException _) {
      throw CommandException.badArguments("'" + text + "' is not a hexadecimal ID");
    }
  }

  private void printClients(ClientsResponse response) {
    Map<Client, List<Connection>> clients =
        response.getMembersList().stream()
            .flatMap(member -> member.getConnectionsList().stream())
            .collect(groupingBy(Client::of, LinkedHashMap::new, toList()));
    TextTable table =
        new TextTable(
            context::println,
            "HOST",
            "USER",
            ">CONNECTIONS",
            ">READS",
            ">WRITES",
            ">IN",
            ">OUT",
            ">WATCHES",
            ">LAG",
            "USER AGENT");
    clients.values().stream()
        .sorted(Comparator.comparingLong(ClientsCommand::traffic).reversed())
        .forEach(connections -> addClient(table, connections));
    table.flush();
    response.getMembersList().forEach(this::warnIfIncomplete);
  }

  private static void addClient(TextTable table, List<Connection> connections) {
    Client client = Client.of(connections.getFirst());
    long lag =
        connections.stream()
            .flatMap(connection -> connection.getWatchesList().stream())
            .mapToLong(WatchInfo::getLagRevisions)
            .max()
            .orElse(0);
    table.add(
        Humanize.name(client.host()),
        Humanize.name(client.principal()),
        Humanize.number(connections.size()),
        Humanize.number(sum(connections, Load::getReads)),
        Humanize.number(sum(connections, Load::getWrites)),
        size(sum(connections, Load::getReceivedBytes)),
        size(sum(connections, Load::getSentBytes)),
        Humanize.number(connections.stream().mapToLong(Connection::getWatchCount).sum()),
        Humanize.number(lag),
        Humanize.name(client.userAgent()));
  }

  private static long traffic(List<Connection> connections) {
    return sum(connections, load -> load.getReceivedBytes() + load.getSentBytes());
  }

  private static long sum(List<Connection> connections, ToLongFunction<Load> figure) {
    return connections.stream().map(Connection::getLoad).mapToLong(figure).sum();
  }

  private void printConnections(ClientsResponse response) {
    TextTable connections =
        new TextTable(
            context::println,
            "ID",
            "MEMBER",
            "ADDRESS",
            "USER",
            ">AGE",
            ">READS",
            ">WRITES",
            ">IN",
            ">OUT",
            ">WATCHES",
            "USER AGENT");
    TextTable watches = new TextTable(context::println, "ID", ">LAG", "WATCH");
    TextTable leases = new TextTable(context::println, "ID", "LEASE");
    for (MemberClients member :
        Humanize.sortedByName(response.getMembersList(), MemberClients::getMember)) {
      for (Connection connection : member.getConnectionsList()) {
        String id = Long.toHexString(connection.getId());
        add(connections, member.getMember(), connection);
        for (WatchInfo watch : connection.getWatchesList()) {
          watches.add(id, Humanize.number(watch.getLagRevisions()), describeRange(watch));
        }
        long unlisted = connection.getWatchCount() - connection.getWatchesCount();
        if (unlisted > 0) {
          watches.add(id, Humanize.NONE, "(" + Humanize.number(unlisted) + " more that lag less)");
        }
        connection.getLeasesList().forEach(lease -> leases.add(id, Formatting.leaseId(lease)));
        if (connection.getLeasesCount() == MAX_REPORTED_LEASES) {
          leases.add(id, "(only the latest " + MAX_REPORTED_LEASES + "; see 'leases')");
        }
      }
    }
    connections.flush();
    for (TextTable details : List.of(watches, leases)) {
      if (!details.isEmpty()) {
        context.println("");
        details.flush();
      }
    }
    response.getMembersList().forEach(this::warnIfIncomplete);
  }

  private static void add(TextTable table, MemberRef member, Connection connection) {
    Load load = connection.getLoad();
    table.add(
        Long.toHexString(connection.getId()),
        Humanize.member(member),
        Humanize.name(connection.getAddress()),
        Humanize.name(connection.getPrincipal()),
        Humanize.duration(Duration.ofMillis(connection.getAgeMillis())),
        Humanize.number(load.getReads()),
        Humanize.number(load.getWrites()),
        size(load.getReceivedBytes()),
        size(load.getSentBytes()),
        Humanize.number(connection.getWatchCount()),
        Humanize.name(connection.getUserAgent()));
  }

  private static String describeRange(WatchInfo watch) {
    String key = Escaping.key(watch.getKey());
    ByteString end = watch.getRangeEnd();
    if (end.isEmpty()) {
      return key;
    }
    ByteString allKeys = RequestRange.prefix(ByteString.EMPTY).end();
    if (end.equals(allKeys)) {
      return watch.getKey().isEmpty() || watch.getKey().equals(allKeys)
          ? "(all keys)"
          : key + " (and all later keys)";
    }
    return end.equals(RequestRange.prefix(watch.getKey()).end())
        ? key + " (prefix)"
        : key + " (up to " + Escaping.key(end) + ")";
  }

  private void warnIfIncomplete(MemberClients member) {
    String name = Humanize.member(member.getMember());
    long omitted = member.getConnectionCount() - member.getConnectionsCount();
    if (!member.getReachable()) {
      context.warn("Member " + name + " did not respond, so its clients are missing.");
    } else if (omitted > 0) {
      context.warn(
          "Member %s has %s with less traffic (see --limit)."
              .formatted(name, Humanize.count(omitted, "more connection")));
    }
  }
}
