package io.kvorum.raft.simulation;

import io.kvorum.raft.membership.MemberId;
import java.util.Arrays;

/// When a process last heard from each of its peers.
final class PeerContacts {
  private final long[] heardMicros = new long[Network.MAX_HOSTS];

  PeerContacts() {
    Arrays.fill(heardMicros, Long.MIN_VALUE);
  }

  void onHeard(MemberId peer, long nowMicros) {
    heardMicros[(int) peer.value()] = nowMicros;
  }

  boolean hasHeardSince(MemberId peer, long micros) {
    return heardMicros[(int) peer.value()] >= micros;
  }
}
