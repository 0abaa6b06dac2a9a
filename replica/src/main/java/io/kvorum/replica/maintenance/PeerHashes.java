package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.HashResult;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.PeerAnswer;
import io.kvorum.replica.peer.PeerPoll;
import io.kvorum.replica.peer.PeerQuestion;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Fetches the other members' keyspace hashes at the same revision as a local hash. Thread-safe.
public final class PeerHashes {
  private static final Logger log = LoggerFactory.getLogger(PeerHashes.class);

  /// A peer gets this multiple of the local hashing time, plus the request timeout, to respond.
  private static final int SLOWNESS = 4;

  private final KeyHashes hashes;
  private final PeerPoll peers;
  private final Duration requestTimeout;
  private final LongSupplier nanoClock;

  /// @param hashes the local hasher
  public PeerHashes(
      KeyHashes hashes, PeerPoll peers, Duration requestTimeout, LongSupplier nanoClock) {
    this.hashes = hashes;
    this.peers = peers;
    this.requestTimeout = requestTimeout;
    this.nanoClock = nanoClock;
  }

  /// A hash of the local keyspace.
  ///
  /// @param tookNanos the time taken to compute it
  record Own(PeerAnswer.Hashed said, long tookNanos) {
    HashResult of() {
      return said.of();
    }
  }

  /// Hashes the current revision, retrying if that revision is compacted first.
  CompletableFuture<Own> own() {
    long begunNanos = nanoClock.getAsLong();
    return hashes
        .at(0)
        .thenCompose(
            hash ->
                hash instanceof PeerAnswer.Hashed own
                    ? CompletableFuture.completedFuture(
                        new Own(own, nanoClock.getAsLong() - begunNanos))
                    : own());
  }

  /// Requests every other member's hash at the revision of `own`. The timeout scales with the local
  /// hashing time.
  CompletableFuture<NavigableMap<MemberId, Optional<PeerAnswer.Hash>>> ofOthers(
      HashResult own, long ownNanos) {
    return peers.ask(
        new PeerQuestion.Hash(own.revision()), requestTimeout.plusNanos(ownNanos * SLOWNESS));
  }

  /// Compares the local keyspace at the current revision with that of every member that responds.
  ///
  /// @return whether any of them differs; the future may complete on any thread
  public CompletableFuture<Boolean> differ() {
    return own()
        .thenCompose(
            own -> ofOthers(own.of(), own.tookNanos()).thenApply(said -> differ(own.of(), said)));
  }

  private static boolean differ(
      HashResult own, NavigableMap<MemberId, Optional<PeerAnswer.Hash>> said) {
    boolean differ = false;
    for (Map.Entry<MemberId, Optional<PeerAnswer.Hash>> peer : said.entrySet()) {
      StartRule finding = StartRule.judge(own, peer.getValue());
      differ |= finding.isInconsistent();
      (finding == StartRule.SAME ? log.atInfo() : log.atWarn())
          .addKeyValue("local-member-revision", own.revision())
          .addKeyValue("local-member-compact-revision", own.compactRevision())
          .addKeyValue("local-member-hash", own.hash())
          .addKeyValue("remote-peer-id", peer.getKey())
          .addKeyValue("remote-peer-response", peer.getValue())
          .log(finding.text());
    }
    return differ;
  }
}
