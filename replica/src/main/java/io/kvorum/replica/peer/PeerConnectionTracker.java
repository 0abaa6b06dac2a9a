package io.kvorum.replica.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerListener.Direction;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.LongSupplier;

/// Tracks which peers are connected and for how long. A peer counts as connected only while both
/// directions are up, since a one-way link cannot carry responses. A peer that is repairing its
/// store is neither connected nor disconnected: it runs, but takes no part in Raft.
///
/// Updated on the peer event loop; reads are thread-safe.
public final class PeerConnectionTracker {
  private final LongSupplier nanoClock;
  private final Map<MemberId, Map<Direction, Long>> connectedSince = new ConcurrentSkipListMap<>();
  private final Map<MemberId, Long> disconnectedSince = new ConcurrentSkipListMap<>();
  private final Set<MemberId> repairing = new ConcurrentSkipListSet<>();

  public PeerConnectionTracker(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /// Sets the peers that are expected to be connected. [#isDisconnectedFor] only reports these.
  public void setExpectedPeers(Set<MemberId> peers) {
    disconnectedSince.keySet().retainAll(peers);
    repairing.retainAll(peers);
    peers.forEach(peer -> disconnectedSince.putIfAbsent(peer, nanoClock.getAsLong()));
  }

  public void onConnected(MemberId peer, Direction direction) {
    if (direction == Direction.INCOMING) {
      repairing.remove(peer); // the end of a superseded connection may not be reported
    }
    connectedSince.merge(
        peer,
        Map.of(direction, nanoClock.getAsLong()),
        (existing, added) -> {
          Map<Direction, Long> merged = new EnumMap<>(existing);
          merged.putAll(added);
          return Map.copyOf(merged);
        });
  }

  /// Records that the peer is repairing its store, until the connection on which it said so closes.
  ///
  /// @return whether this is news
  public boolean onRepairing(MemberId peer) {
    return repairing.add(peer);
  }

  /// Returns the peers that are repairing their stores.
  public List<MemberId> repairing() {
    return List.copyOf(repairing);
  }

  public void onDisconnected(MemberId peer, Direction direction) {
    if (connectionAge(peer).isPresent()) {
      disconnectedSince.computeIfPresent(peer, (key, value) -> nanoClock.getAsLong());
    }
    connectedSince.computeIfPresent(
        peer,
        (key, existing) -> {
          Map<Direction, Long> remaining = new EnumMap<>(existing);
          remaining.remove(direction);
          return remaining.isEmpty() ? null : Map.copyOf(remaining);
        });
    if (direction == Direction.INCOMING) {
      repairing.remove(peer);
    }
  }

  /// Returns whether the peer has been continuously connected for at least `duration`.
  public boolean isConnectedFor(MemberId peer, Duration duration) {
    return uptime(peer).filter(elapsed -> elapsed.compareTo(duration) >= 0).isPresent();
  }

  /// Like [#isConnectedFor], but also counts a peer that is repairing its store.
  public boolean isRunningFor(MemberId peer, Duration duration) {
    return connectionAge(peer).filter(elapsed -> elapsed.compareTo(duration) >= 0).isPresent();
  }

  /// Returns whether an expected peer has been disconnected for at least `duration`.
  public boolean isDisconnectedFor(MemberId peer, Duration duration) {
    Long sinceNanos = disconnectedSince.get(peer);
    return sinceNanos != null
        && connectionAge(peer).isEmpty()
        && nanoClock.getAsLong() - sinceNanos >= duration.toNanos();
  }

  /// Returns how long the peer has been connected, or empty if it is not connected.
  public Optional<Duration> uptime(MemberId peer) {
    return repairing.contains(peer) ? Optional.empty() : connectionAge(peer);
  }

  private Optional<Duration> connectionAge(MemberId peer) {
    Map<Direction, Long> directions = connectedSince.getOrDefault(peer, Map.of());
    if (directions.size() < Direction.values().length) {
      return Optional.empty();
    }
    long latest = directions.values().stream().mapToLong(Long::longValue).max().orElseThrow();
    return Optional.of(Duration.ofNanos(nanoClock.getAsLong() - latest));
  }
}
