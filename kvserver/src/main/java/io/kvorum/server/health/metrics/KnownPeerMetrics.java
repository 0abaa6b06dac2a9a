package io.kvorum.server.health.metrics;

import io.kvorum.raft.membership.MemberId;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/// Exports `etcd_network_known_peers`, which distinguishes current members from removed ones.
/// Thread-safe.
final class KnownPeerMetrics {
  private final Meters meters;
  private final MemberId self;
  private final Map<MemberId, AtomicBoolean> flagsByMember = new ConcurrentHashMap<>();

  KnownPeerMetrics(Meters meters, MemberId self) {
    this.meters = meters;
    this.self = self;
  }

  /// Updates the set of known members, including the local one.
  void updateMembers(Set<MemberId> members) {
    members.forEach(member -> flagsByMember(member).set(true));
    flagsByMember.forEach((member, isKnown) -> isKnown.set(members.contains(member)));
  }

  private AtomicBoolean flagsByMember(MemberId member) {
    return flagsByMember.computeIfAbsent(
        member,
        key -> {
          AtomicBoolean isKnown = new AtomicBoolean();
          meters.gauge(
              "etcd_network_known_peers",
              "1 for a current member, 0 for a removed one.",
              () -> isKnown.get() ? 1 : 0,
              "Local",
              self.toString(),
              "Remote",
              member.toString());
          return isKnown;
        });
  }
}
