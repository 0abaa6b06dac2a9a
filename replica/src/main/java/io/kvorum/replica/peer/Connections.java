package io.kvorum.replica.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerListener.Direction;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;

/// Tracks which peers are connected, and since when. A peer counts as connected only while both
/// directions are up, since a one-way link cannot carry responses.
///
/// Updated on the peer event loop; reads are thread-safe.
public final class Connections {
  private final LongSupplier nanoClock;
  private final Map<MemberId, Map<Direction, Long>> since = new ConcurrentSkipListMap<>();
  private final Map<MemberId, Long> missingSince = new ConcurrentSkipListMap<>();

  public Connections(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /// Sets the peers that are expected to be connected. [#isMissingFor] only reports these.
  public void expect(Set<MemberId> peers) {
    missingSince.keySet().retainAll(peers);
    peers.forEach(peer -> missingSince.putIfAbsent(peer, nanoClock.getAsLong()));
  }

  public void connected(MemberId peer, Direction direction) {
    since.merge(
        peer,
        Map.of(direction, nanoClock.getAsLong()),
        (before, now) -> {
          Map<Direction, Long> both = new EnumMap<>(before);
          both.putAll(now);
          return Map.copyOf(both);
        });
  }

  public void disconnected(MemberId peer, Direction direction) {
    if (upTime(peer).isPresent()) {
      missingSince.computeIfPresent(peer, (key, value) -> nanoClock.getAsLong());
    }
    since.computeIfPresent(
        peer,
        (key, before) -> {
          Map<Direction, Long> left = new EnumMap<>(before);
          left.remove(direction);
          return left.isEmpty() ? null : Map.copyOf(left);
        });
  }

  /// Returns whether the peer has been continuously connected for at least `duration`.
  public boolean isConnectedFor(MemberId peer, Duration duration) {
    return upTime(peer).filter(up -> up.compareTo(duration) >= 0).isPresent();
  }

  /// Returns whether an expected peer has been disconnected for at least `duration`.
  public boolean isMissingFor(MemberId peer, Duration duration) {
    Long from = missingSince.get(peer);
    return from != null
        && upTime(peer).isEmpty()
        && nanoClock.getAsLong() - from >= duration.toNanos();
  }

  /// Returns how long the peer has been connected, or empty if it is not connected.
  public Optional<Duration> upTime(MemberId peer) {
    Map<Direction, Long> directions = since.getOrDefault(peer, Map.of());
    if (directions.size() < Direction.values().length) {
      return Optional.empty();
    }
    long latest = directions.values().stream().mapToLong(Long::longValue).max().orElseThrow();
    return Optional.of(Duration.ofNanos(nanoClock.getAsLong() - latest));
  }
}
