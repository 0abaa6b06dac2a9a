package io.kvorum.simulation.machine;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The hosts and the TCP connections between them. Each connection delivers its bytes in order, but
/// independently of all others. A blocked link holds them back, as retransmission does.
public final class SimulatedNetwork {
  private static final long MIN_LATENCY_NANOS = 20_000;
  private static final long MAX_SPIKE_NANOS = 2_000_000_000;

  private final Scheduler scheduler = Scheduler.current();
  private final Thread carrier = Thread.currentThread();
  private final Map<InetAddress, SimulatedHost> hosts = new HashMap<>();
  private final Set<Link> blocked = new HashSet<>();
  private final Map<Link, Long> fixedLatencyNanos = new HashMap<>();
  private final List<SimulatedListener> listeners = new ArrayList<>();
  private final List<SimulatedSocket> sockets = new ArrayList<>();
  private final long maxLatencyNanos = scheduler.logUniform(50_000, 5_000_000);
  private int windowBytes = (int) scheduler.logUniform(4 << 10, 1 << 20);
  private double spikeProbability;
  private int lastPort = 30_000;

  private record Link(InetAddress from, InetAddress to) {}

  /// Adds a host with a loopback address, which would do no harm if a packet ever escaped.
  ///
  /// @param clockRate the speed of its clocks, relative to the true time
  public SimulatedHost addHost(String name, double clockRate) {
    InetAddress address = InetAddress.ofLiteral("127.54.0." + (hosts.size() + 1));
    SimulatedHost host = new SimulatedHost(this, name, address, clockRate);
    hosts.put(address, host);
    return host;
  }

  Thread carrier() {
    return carrier;
  }

  /// Holds back everything from `from` to `to`, but not the other way.
  public void block(SimulatedHost from, SimulatedHost to) {
    blocked.add(new Link(from.address(), to.address()));
  }

  public void unblockAll() {
    blocked.clear();
  }

  /// Makes the network fast enough not to be a bottleneck.
  public void widenWindows() {
    windowBytes = 1 << 20;
  }

  /// Sets how many bytes a sender can be ahead of the receiving application.
  public void setWindowBytes(int bytes) {
    windowBytes = bytes;
  }

  /// Makes every packet between two of `distant` take `latency`, and all others almost no time.
  public void fixLatency(List<SimulatedHost> distant, Duration latency) {
    for (SimulatedHost from : distant) {
      for (SimulatedHost to : distant) {
        fixedLatencyNanos.put(new Link(from.address(), to.address()), latency.toNanos());
      }
    }
  }

  /// Sets how often a packet is delayed by up to two seconds.
  public void setSpikeProbability(double probability) {
    spikeProbability = probability;
  }

  /// Breaks each connection of `host` with the given probability, losing the data in flight.
  public void breakConnections(SimulatedHost host, double probability) {
    for (SimulatedSocket socket : List.copyOf(sockets)) {
      if (socket.process().host().equals(host) && scheduler.chance(probability)) {
        socket.breakConnection();
      }
    }
  }

  boolean canReach(SimulatedHost from, InetAddress to) {
    SimulatedHost target = hosts.get(to);
    return target != null
        && target.hasPower()
        && (blocked.isEmpty() || !blocked.contains(new Link(from.address(), to)));
  }

  boolean canConnect(SimulatedHost from, InetAddress to) {
    SimulatedHost target = hosts.get(to);
    return target != null && canReach(from, to) && canReach(target, from.address());
  }

  long latencyNanos(SimulatedHost from, InetAddress to) {
    if (!fixedLatencyNanos.isEmpty()) {
      return fixedLatencyNanos.getOrDefault(new Link(from.address(), to), MIN_LATENCY_NANOS);
    }
    return scheduler.chance(spikeProbability)
        ? scheduler.logUniform(maxLatencyNanos, MAX_SPIKE_NANOS)
        : scheduler.random().nextLong(MIN_LATENCY_NANOS, maxLatencyNanos + 1);
  }

  /// Returns how many bytes a sender can be ahead of the receiving application.
  int windowBytes() {
    return windowBytes;
  }

  InetSocketAddress ephemeralAddress(SimulatedHost host) {
    lastPort = lastPort == 65_535 ? 30_000 : lastPort + 1;
    return new InetSocketAddress(host.address(), lastPort);
  }

  Optional<SimulatedListener> findListener(InetSocketAddress address) {
    return listeners.stream().filter(it -> address.equals(it.getLocalAddress())).findFirst();
  }

  List<SimulatedListener> listeners() {
    return listeners;
  }

  List<SimulatedSocket> sockets() {
    return sockets;
  }

  void closeSocketsOf(SimulatedProcess process) {
    listeners.removeIf(listener -> listener.process().equals(process));
    for (SimulatedSocket socket : List.copyOf(sockets)) {
      if (socket.process().equals(process)) {
        socket.disconnect();
      }
    }
  }
}
