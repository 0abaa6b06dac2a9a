package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.HashResult;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.peer.PeerResponse;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.LinearizableReads.Requirement;
import io.kvorum.replica.read.ReadFailure;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Periodically compares the leader's keyspace with those of the other members, and raises a
/// [CorruptAlarm] for each member that has diverged (spec/operations.md §5.9).
///
/// ```
/// periodic:   local hash -> peer hashes at its revision -> linearizable read -> local hash -> compare
/// compaction: for each cached hash, latest first: peer hashes at its revision -> compare
/// ```
///
/// Checks are asynchronous, and at most one of each kind runs at a time. Thread-safe, except that
/// [#tick] must be called from a single thread.
public final class CorruptionChecker {
  private static final Logger log = LoggerFactory.getLogger(CorruptionChecker.class);

  private final KeyspaceHasher hasher;
  private final PeerHashFetcher peers;
  private final LinearizableReads.Barrier reads;
  private final Supplier<RaftStatus> status;
  private final CorruptAlarm alarm;
  private final ScheduledCheck periodic;
  private final ScheduledCheck compactHash;

  /// The interval of each check; zero disables it.
  public record Intervals(Duration periodic, Duration compactHash) {}

  /// @param status supplies the Raft node's latest published status
  public CorruptionChecker(
      KeyspaceHasher hasher,
      PeerHashFetcher peers,
      LinearizableReads.Barrier reads,
      Supplier<RaftStatus> status,
      CorruptAlarm alarm,
      Intervals intervals) {
    this.hasher = hasher;
    this.peers = peers;
    this.reads = reads;
    this.status = status;
    this.alarm = alarm;
    this.periodic = new ScheduledCheck(intervals.periodic(), this::checkKeyspace);
    this.compactHash = new ScheduledCheck(intervals.compactHash(), this::checkCompactions);
  }

  /// Starts the checks that are due. Called a few times per second.
  public void tick(long nowNanos) {
    hasher.tick();
    boolean isLeader = status.get().role() == RoleKind.LEADER;
    periodic.runIfDue(nowNanos, isLeader);
    compactHash.runIfDue(nowNanos, isLeader);
  }

  private CompletableFuture<Void> checkKeyspace() {
    return peers
        .hashLocal()
        .thenCompose(
            before ->
                peers
                    .fetchPeerHashes(before.result(), before.elapsedNanos())
                    .thenCompose(
                        responses ->
                            linearizableRead()
                                .thenCompose(ignored -> peers.hashLocal())
                                .thenAccept(after -> evaluate(before, after, responses))));
  }

  private void evaluate(
      PeerHashFetcher.LocalHash before,
      PeerHashFetcher.LocalHash after,
      NavigableMap<MemberId, Optional<PeerResponse.Hash>> responses) {
    Optional<PeriodicHashCheck.Mismatch> firstMismatch =
        PeriodicHashCheck.evaluate(
            status.get().self(), before.response(), after.response(), responses);
    firstMismatch.ifPresent(
        mismatch -> {
          log.atError()
              .addKeyValue("member-id", mismatch.member())
              .addKeyValue("local-member-hash", before.response().description())
              .addKeyValue("later-local-member-hash", after.response().description())
              .addKeyValue("remote-peer-responses", describe(responses))
              .log(mismatch.reason().message());
          alarm.raise(mismatch.member());
        });
    log.atInfo()
        .addKeyValue(
            "number-of-peers-checked",
            responses.values().stream().filter(Optional::isPresent).count())
        .log("finished peer corruption check");
  }

  private static String describe(NavigableMap<MemberId, Optional<PeerResponse.Hash>> responses) {
    StringJoiner joiner = new StringJoiner(", ");
    responses.forEach(
        (member, hash) ->
            joiner.add(
                member + ": " + hash.map(PeerResponse.Hash::description).orElse("no response")));
    return joiner.toString();
  }

  private CompletableFuture<Void> checkCompactions() {
    return checkNext(hasher.compactionHashes().iterator());
  }

  private CompletableFuture<Void> checkNext(Iterator<HashResult> hashes) {
    if (!hashes.hasNext()) {
      return CompletableFuture.completedFuture(null);
    }
    HashResult local = hashes.next();
    return peers
        .fetchPeerHashes(local, 0)
        .thenCompose(
            responses ->
                compareCompactionHashes(local, responses)
                    ? CompletableFuture.<Void>completedFuture(null)
                    : checkNext(hashes));
  }

  /// Compares the hashes and raises any resulting alarms. Returns false if the result is
  /// inconclusive and an earlier compaction should be checked.
  private boolean compareCompactionHashes(
      HashResult local, NavigableMap<MemberId, Optional<PeerResponse.Hash>> responses) {
    CompactHashCheck.Result result =
        CompactHashCheck.evaluate(status.get().self(), local, responses);
    List<MemberId> corruptMembers =
        switch (result) {
          case CompactHashCheck.Result.Consistent consistent -> List.of();
          case CompactHashCheck.Result.Inconclusive inconclusive -> List.of();
          case CompactHashCheck.Result.MinorityMismatch(var members) -> members;
          case CompactHashCheck.Result.NoMajority noMajority -> List.of(CorruptAlarm.ALL_MEMBERS);
        };
    if (!corruptMembers.isEmpty()) {
      log.atError()
          .addKeyValue("leader-compaction-hash", local)
          .addKeyValue("remote-peer-responses", describe(responses))
          .addKeyValue("corrupt-members", corruptMembers)
          .log("Detected compaction hash mismatch");
      corruptMembers.forEach(alarm::raise);
    }
    return !(result instanceof CompactHashCheck.Result.Inconclusive);
  }

  private CompletableFuture<Void> linearizableRead() {
    CompletableFuture<Void> read = new CompletableFuture<>();
    reads.whenReady(
        Runnable::run,
        Requirement.APPLIED,
        new LinearizableReads.Callback() {
          @Override
          public void onReadReady() {
            read.complete(null);
          }

          @Override
          public void onFailure(ReadFailure failure) {
            read.completeExceptionally(
                new IllegalStateException("linearizable read failed: " + failure));
          }
        });
    return read;
  }

  /// Runs a check at a fixed interval, skipping a run if the previous one is still in progress.
  private static final class ScheduledCheck {
    private final Duration interval;
    private final Supplier<CompletableFuture<Void>> check;
    private final AtomicBoolean isRunning = new AtomicBoolean();
    private OptionalLong dueNanos = OptionalLong.empty(); // confined to the ticking thread

    ScheduledCheck(Duration interval, Supplier<CompletableFuture<Void>> check) {
      this.interval = interval;
      this.check = check;
    }

    /// The first interval starts on the first call.
    void runIfDue(long nowNanos, boolean isLeader) {
      if (interval.isZero()) {
        return;
      }
      if (dueNanos.isEmpty()) {
        dueNanos = OptionalLong.of(nowNanos + interval.toNanos());
      }
      if (nowNanos - dueNanos.getAsLong() < 0) {
        return;
      }
      dueNanos = OptionalLong.of(nowNanos + interval.toNanos());
      if (isLeader && isRunning.compareAndSet(false, true)) {
        var unused =
            check
                .get()
                .whenComplete(
                    (result, failure) -> {
                      isRunning.set(false);
                      if (failure != null) {
                        log.atWarn().setCause(failure).log("corruption check failed to complete");
                      }
                    });
      }
    }
  }
}
