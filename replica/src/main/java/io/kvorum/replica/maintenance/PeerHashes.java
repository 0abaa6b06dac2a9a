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

/// Asks the other members for the hashes of their keys, at the same revision as a hash of this
/// member. Safe for any thread.
public final class PeerHashes {
  private static final Logger log = LoggerFactory.getLogger(PeerHashes.class);

  /// Another member may take this many times as long for its hash as this member took, plus the
  /// time limit of a request.
  private static final int SLOWNESS = 4;

  private final KeyHashes hashes;
  private final PeerPoll peers;
  private final Duration requestTimeout;
  private final LongSupplier nanoClock;

  /// @param hashes of this member
  public PeerHashes(
      KeyHashes hashes, PeerPoll peers, Duration requestTimeout, LongSupplier nanoClock) {
    this.hashes = hashes;
    this.peers = peers;
    this.requestTimeout = requestTimeout;
    this.nanoClock = nanoClock;
  }

  /// A hash of this member's keys.
  ///
  /// @param tookNanos how long it took to make
  record Own(PeerAnswer.Hashed said, long tookNanos) {
    HashResult of() {
      return said.of();
    }
  }

  /// Hashes the newest revision, and tries again if a compaction has removed that revision before
  /// it was hashed.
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

  /// Asks all other members for their hashes at the revision of this one. The time limit grows with
  /// the time that this member took for its own hash.
  CompletableFuture<NavigableMap<MemberId, Optional<PeerAnswer.Hash>>> ofOthers(
      HashResult own, long ownNanos) {
    return peers.ask(
        new PeerQuestion.Hash(own.revision()), requestTimeout.plusNanos(ownNanos * SLOWNESS));
  }

  /// Compares this member's keys, at its newest revision, with those of every other member that
  /// answers.
  ///
  /// @return whether one of them has other data; completed by any thread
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
          .addKeyValue("remote-peer-answer", peer.getValue())
          .log(finding.text());
    }
    return differ;
  }
}
