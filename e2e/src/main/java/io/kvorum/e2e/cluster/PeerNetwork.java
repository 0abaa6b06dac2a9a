package io.kvorum.e2e.cluster;

import static io.kvorum.common.PortReservations.loopbackPort;

import io.kvorum.e2e.proxy.Link;
import io.kvorum.e2e.proxy.Relay;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A fault-injecting network between the members of a cluster. Each member advertises the address
/// of a proxy, which identifies the connecting member by looking up the process that owns the
/// remote socket in `/proc`.
///
/// Each ordered pair of members has a link that carries all data from the first to the second,
/// regardless of which one opened the connection. This allows asymmetric partitions.
public final class PeerNetwork implements AutoCloseable {
  private final List<PeerProxyPort> listeners = new ArrayList<>();
  private final Map<Route, Link> links = new HashMap<>();

  /// The connections that each member has opened to each other member.
  private final Map<Route, Relay> relays = new HashMap<>();

  private final Supplier<List<OptionalLong>> pids;

  /// Starts a proxy for each member.
  ///
  /// @param members the addresses that the members listen on
  /// @param pids supplies each member's current process ID, if it is running
  PeerNetwork(List<InetSocketAddress> members, Supplier<List<OptionalLong>> pids)
      throws IOException {
    this.pids = pids;
    forEachRoute(members.size(), route -> links.put(route, new Link()));
    forEachRoute(
        members.size(),
        route ->
            relays.put(
                route, new Relay(members.get(route.to()), link(route), link(route.reverse()))));
    for (int i = 0; i < members.size(); i++) {
      int member = i;
      listeners.add(
          new PeerProxyPort(
              loopbackPort(), () -> isRunning(member), socket -> connect(socket, member)));
    }
  }

  private static void forEachRoute(int members, Consumer<Route> action) {
    for (int from = 0; from < members; from++) {
      for (int to = 0; to < members; to++) {
        action.accept(new Route(from, to));
      }
    }
  }

  /// The proxy port that the member advertises.
  int port(int member) {
    return listeners.get(member).port();
  }

  /// Blocks all traffic on the route until [#heal] is called.
  public void block(Route route) {
    link(route).block();
  }

  /// Adds latency to all traffic on the route.
  public void delay(Route route, Duration delay) {
    link(route).delay(delay);
  }

  /// Resets all connections.
  public void resetAll() {
    relays.values().forEach(Relay::reset);
  }

  /// Removes all partitions and delays, and delivers any buffered data.
  public void heal() {
    links.values().forEach(Link::heal);
  }

  private boolean isRunning(int member) {
    List<OptionalLong> memberPids = pids.get();
    return member < memberPids.size() && memberPids.get(member).isPresent();
  }

  private Link link(Route route) {
    return Objects.requireNonNull(links.get(route));
  }

  private Relay relay(Route route) {
    return Objects.requireNonNull(relays.get(route));
  }

  private void connect(Socket socket, int member) {
    try {
      List<OptionalLong> memberPids = pids.get();
      OptionalLong owner =
          SocketOwner.find(
              socket.getPort(),
              socket.getLocalPort(),
              memberPids.stream().flatMapToLong(OptionalLong::stream).toArray());
      if (owner.isPresent()) {
        relay(new Route(memberPids.indexOf(owner), member)).connect(socket);
      } else {
        socket.close(); // The peer has already disconnected or exited.
      }
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot identify the peer that connected to member " + member, e);
    }
  }

  @Override
  public void close() {
    listeners.forEach(PeerProxyPort::close);
    relays.values().forEach(Relay::close);
    heal(); // Wakes blocked threads so that they notice the closed sockets.
  }
}
