package io.kvorum.e2e.differential;

import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import java.util.List;

/// Generates random lease requests (spec/api.md §3.4). Most TTLs are too long to expire during a
/// script; [LeaseExpiryIT] compares expiry.
final class LeaseScript {

  /// Whether the client or the server assigns lease IDs.
  enum IdAssignment {
    BY_CLIENT,
    BY_SERVER
  }

  private static final List<Long> EXPLICIT_IDS =
      List.of(1L, 2L, 3L, 4L, 77L, -1L, -5L, Long.MAX_VALUE, Long.MIN_VALUE);
  private static final long NEVER_GRANTED = 424_242;
  private static final long TTL_ABOVE_MAX_SECONDS = 9_000_000_001L;
  private static final List<Long> LONG_TTLS = List.of(600L, 3_600L, 86_400L, 9_000_000_000L);
  private static final List<Long> TTLS_BELOW_MINIMUM = List.of(0L, 1L, -1L, Long.MIN_VALUE);

  private final Rng rng;
  private final ScriptState state;
  private final IdAssignment idAssignment;

  LeaseScript(Rng rng, ScriptState state, IdAssignment idAssignment) {
    this.rng = rng;
    this.state = state;
    this.idAssignment = idAssignment;
  }

  IdAssignment ids() {
    return idAssignment;
  }

  /// Picks the lease to attach a key to, usually an existing one.
  long leaseToAttach() {
    List<Long> existing = state.leases();
    return existing.isEmpty() || rng.oneIn(12) ? anyId() : rng.oneOf(existing);
  }

  private long anyId() {
    List<Long> existing = state.leases();
    if (!existing.isEmpty() && rng.oneIn(2)) {
      return rng.oneOf(existing);
    }
    return idAssignment == IdAssignment.BY_SERVER || rng.oneIn(4)
        ? NEVER_GRANTED
        : rng.oneOf(EXPLICIT_IDS);
  }

  /// Generates one or more lease commands.
  List<Command> next() {
    return switch (rng.below(10)) {
      case 0, 1 -> List.of(grant());
      case 2, 3 -> shortLived();
      case 4 -> List.of(revoke(anyId()));
      case 5, 6 -> List.of(keepAlive(anyId()));
      case 7, 8 -> List.of(timeToLive(anyId()));
      default -> List.of(new Command.LeaseLeases(LeaseLeasesRequest.getDefaultInstance()));
    };
  }

  private Command grant() {
    if (idAssignment == IdAssignment.BY_SERVER && state.leases().size() > 8) {
      return revoke(rng.oneOf(state.leases()));
    }
    return grant(rng.oneIn(12) ? TTL_ABOVE_MAX_SECONDS : rng.oneOf(LONG_TTLS));
  }

  private Command grant(long ttlSeconds) {
    return new Command.LeaseGrant(
        LeaseGrantRequest.newBuilder()
            .setID(idAssignment == IdAssignment.BY_SERVER ? 0 : rng.oneOf(EXPLICIT_IDS))
            .setTTL(ttlSeconds)
            .build());
  }

  /// Grants a lease with the minimum TTL, queries and renews it, and revokes it before it can
  /// expire.
  private List<Command> shortLived() {
    if (idAssignment == IdAssignment.BY_SERVER) {
      return List.of(grant());
    }
    Command grant = grant(rng.oneOf(TTLS_BELOW_MINIMUM));
    long id = ((Command.LeaseGrant) grant).request().getID();
    return List.of(grant, timeToLive(id), keepAlive(id), revoke(id));
  }

  private static Command revoke(long id) {
    return new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());
  }

  private static Command keepAlive(long id) {
    return new Command.LeaseKeepAlive(LeaseKeepAliveRequest.newBuilder().setID(id).build());
  }

  private Command timeToLive(long id) {
    return new Command.LeaseTimeToLive(
        LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(rng.oneIn(2)).build());
  }
}
