package io.kvorum.e2e.cluster;

import io.kvorum.e2e.Ports;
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

/// The network between the members of a cluster, with faults that a test controls. A proxy listens
/// in front of each running member, and the member advertises the proxy's address. The proxy finds
/// out which member has opened a connection by asking Linux which process owns the other end.
///
/// Each ordered pair of members has a link. It carries everything that the first member sends to
/// the second, whichever of them has opened the connection. So one direction can be cut while the
/// other stays open.
public final class PeerNetwork implements AutoCloseable {
  private final List<PeerListener> listeners = new ArrayList<>();
  private final Map<Route, Link> links = new HashMap<>();

  /// The connections from one member to another.
  private final Map<Route, Relay> relays = new HashMap<>();

  private final Supplier<List<OptionalLong>> processes;

  /// Creates the network.
  ///
  /// @param members the addresses on which the members listen
  /// @param processes returns the process that each member runs now
  PeerNetwork(List<InetSocketAddress> members, Supplier<List<OptionalLong>> processes)
      throws IOException {
    this.processes = processes;
    forEachRoute(members.size(), route -> links.put(route, new Link()));
    forEachRoute(
        members.size(),
        route ->
            relays.put(
                route, new Relay(members.get(route.to()), link(route), link(route.reverse()))));
    for (int i = 0; i < members.size(); i++) {
      int member = i;
      listeners.add(
          new PeerListener(
              Ports.free(), () -> isRunning(member), accepted -> connect(accepted, member)));
    }
  }

  private static void forEachRoute(int members, Consumer<Route> action) {
    for (int from = 0; from < members; from++) {
      for (int to = 0; to < members; to++) {
        action.accept(new Route(from, to));
      }
    }
  }

  /// The port at which the other members reach this one.
  int port(int member) {
    return listeners.get(member).port();
  }

  /// Holds back everything that is sent on this route.
  public void cut(Route route) {
    link(route).block();
  }

  /// Delays everything that is sent on this route.
  public void delay(Route route, Duration delay) {
    link(route).delay(delay);
  }

  /// Breaks the connections that the first member of the route has opened to the second.
  public void reset(Route route) {
    relay(route).reset();
  }

  /// Breaks all connections.
  public void resetAll() {
    relays.values().forEach(Relay::reset);
  }

  /// Ends all cuts and delays. Everything that was held back is delivered.
  public void heal() {
    links.values().forEach(Link::heal);
  }

  private boolean isRunning(int member) {
    List<OptionalLong> running = processes.get();
    return member < running.size() && running.get(member).isPresent();
  }

  private Link link(Route route) {
    return Objects.requireNonNull(links.get(route));
  }

  private Relay relay(Route route) {
    return Objects.requireNonNull(relays.get(route));
  }

  private void connect(Socket accepted, int member) {
    try {
      List<OptionalLong> running = processes.get();
      OptionalLong owner =
          SocketOwner.of(
              accepted.getPort(),
              accepted.getLocalPort(),
              running.stream().flatMapToLong(OptionalLong::stream).toArray());
      if (owner.isPresent()) {
        relay(new Route(running.indexOf(owner), member)).connect(accepted);
      } else {
        accepted.close(); // the caller has closed the connection, or has ended
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot find out who has connected to member " + member, e);
    }
  }

  @Override
  public void close() {
    listeners.forEach(PeerListener::close);
    relays.values().forEach(Relay::close);
    heal(); // wakes the waiting threads, which then find their sockets closed
  }
}
