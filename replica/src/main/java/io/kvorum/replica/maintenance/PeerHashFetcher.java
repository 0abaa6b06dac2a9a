package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.HashResult;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.peer.PeerRequest;
import io.kvorum.replica.peer.PeerResponse;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Fetches the other members' keyspace hashes at the same revision as a local hash. Thread-safe.
public final class PeerHashFetcher {
  private static final Logger log = LoggerFactory.getLogger(PeerHashFetcher.class);

  /// The timeout for a peer's response is this multiple of the local hashing time, plus the request
  /// timeout.
  private static final int TIMEOUT_MULTIPLIER = 4;

  private final KeyspaceHasher hasher;
  private final PeerBroadcaster peers;
  private final Duration requestTimeout;
  private final LongSupplier nanoClock;

  /// @param hasher the local hasher
  public PeerHashFetcher(
      KeyspaceHasher hasher,
      PeerBroadcaster peers,
      Duration requestTimeout,
      LongSupplier nanoClock) {
    this.hasher = hasher;
    this.peers = peers;
    this.requestTimeout = requestTimeout;
    this.nanoClock = nanoClock;
  }

  /// A hash of the local keyspace.
  ///
  /// @param elapsedNanos the time taken to compute it
  record LocalHash(PeerResponse.HashSuccess response, long elapsedNanos) {
    HashResult result() {
      return response.result();
    }
  }

  /// Hashes the current revision, retrying if that revision is compacted first.
  CompletableFuture<LocalHash> hashLocal() {
    long startNanos = nanoClock.getAsLong();
    return hasher
        .hashAt(0)
        .thenCompose(
            hash ->
                hash instanceof PeerResponse.HashSuccess local
                    ? CompletableFuture.completedFuture(
                        new LocalHash(local, nanoClock.getAsLong() - startNanos))
                    : hashLocal());
  }

  /// Requests every other member's hash at the revision of `local`. The timeout scales with the
  /// local hashing time.
  CompletableFuture<NavigableMap<MemberId, Optional<PeerResponse.Hash>>> fetchPeerHashes(
      HashResult local, long localHashNanos) {
    return peers.broadcast(
        new PeerRequest.Hash(local.revision()),
        requestTimeout.plusNanos(localHashNanos * TIMEOUT_MULTIPLIER));
  }

  /// Compares the local keyspace at the current revision with that of every member that responds.
  ///
  /// @return whether any of them differs; the future may complete on any thread
  public CompletableFuture<Boolean> detectMismatch() {
    return hashLocal()
        .thenCompose(
            localHash ->
                fetchPeerHashes(localHash.result(), localHash.elapsedNanos())
                    .thenApply(response -> detectMismatch(localHash.result(), response)));
  }

  private static boolean detectMismatch(
      HashResult local, NavigableMap<MemberId, Optional<PeerResponse.Hash>> response) {
    boolean hasMismatch = false;
    for (Map.Entry<MemberId, Optional<PeerResponse.Hash>> peer : response.entrySet()) {
      InitialCheckResult outcome = InitialCheckResult.compare(local, peer.getValue());
      hasMismatch |= outcome.isInconsistent();
      (outcome == InitialCheckResult.MATCH ? log.atInfo() : log.atWarn())
          .addKeyValue("local-member-revision", local.revision())
          .addKeyValue("local-member-compact-revision", local.compactRevision())
          .addKeyValue("local-member-hash", local.hash())
          .addKeyValue("remote-peer-id", peer.getKey())
          .addKeyValue("remote-peer-response", peer.getValue().map(PeerResponse.Hash::description))
          .log(outcome.message());
    }
    return hasMismatch;
  }
}
