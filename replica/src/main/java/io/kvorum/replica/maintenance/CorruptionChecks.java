package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.HashResult;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.peer.PeerAnswer;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.LinearizableReads.Need;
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
public final class CorruptionChecks {
  private static final Logger log = LoggerFactory.getLogger(CorruptionChecks.class);
  private static final MemberId WHOLE_CLUSTER = new MemberId(0);

  private final KeyHashes hashes;
  private final PeerHashes peers;
  private final LinearizableReads.Gate reads;
  private final Supplier<RaftStatus> status;
  private final CorruptAlarm alarm;
  private final Round periodic;
  private final Round ofCompactions;

  /// The interval of each check; zero disables it.
  public record Intervals(Duration periodic, Duration ofCompactions) {}

  /// @param status supplies the Raft node's latest published status
  public CorruptionChecks(
      KeyHashes hashes,
      PeerHashes peers,
      LinearizableReads.Gate reads,
      Supplier<RaftStatus> status,
      CorruptAlarm alarm,
      Intervals intervals) {
    this.hashes = hashes;
    this.peers = peers;
    this.reads = reads;
    this.status = status;
    this.alarm = alarm;
    this.periodic = new Round(intervals.periodic(), this::checkKeys);
    this.ofCompactions = new Round(intervals.ofCompactions(), this::checkCompactions);
  }

  /// Starts the checks that are due. Called a few times per second.
  public void tick(long nowNanos) {
    hashes.tick();
    boolean leads = status.get().role() == RoleKind.LEADER;
    periodic.beginIfDue(nowNanos, leads);
    ofCompactions.beginIfDue(nowNanos, leads);
  }

  private CompletableFuture<Void> checkKeys() {
    return peers
        .own()
        .thenCompose(
            before ->
                peers
                    .ofOthers(before.of(), before.tookNanos())
                    .thenCompose(
                        said ->
                            linearizableRead()
                                .thenCompose(ignored -> peers.own())
                                .thenAccept(after -> judge(before, after, said))));
  }

  private void judge(
      PeerHashes.Own before,
      PeerHashes.Own after,
      NavigableMap<MemberId, Optional<PeerAnswer.Hash>> said) {
    Optional<PeriodicRule.Suspect> suspect =
        PeriodicRule.judge(status.get().self(), before.said(), after.said(), said);
    suspect.ifPresent(
        found -> {
          log.atError()
              .addKeyValue("member-id", found.member())
              .addKeyValue("local-member-hash", before.said())
              .addKeyValue("later-local-member-hash", after.said())
              .addKeyValue("remote-peer-responses", describe(said))
              .log(found.reason().text());
          alarm.raise(found.member());
        });
    log.atInfo()
        .addKeyValue(
            "number-of-peers-checked", said.values().stream().filter(Optional::isPresent).count())
        .log("finished peer corruption check");
  }

  private static String describe(NavigableMap<MemberId, Optional<PeerAnswer.Hash>> responses) {
    StringJoiner text = new StringJoiner(", ");
    responses.forEach(
        (member, hash) ->
            text.add(member + ": " + hash.map(Object::toString).orElse("no response")));
    return text.toString();
  }

  private CompletableFuture<Void> checkCompactions() {
    return checkNext(hashes.ofCompactions().iterator());
  }

  private CompletableFuture<Void> checkNext(Iterator<HashResult> newestFirst) {
    if (!newestFirst.hasNext()) {
      return CompletableFuture.completedFuture(null);
    }
    HashResult own = newestFirst.next();
    return peers
        .ofOthers(own, 0)
        .thenCompose(
            said ->
                isSettled(own, said)
                    ? CompletableFuture.<Void>completedFuture(null)
                    : checkNext(newestFirst));
  }

  /// Compares the hashes and raises any resulting alarms. Returns false if the result is
  /// inconclusive and an earlier compaction should be checked.
  private boolean isSettled(
      HashResult own, NavigableMap<MemberId, Optional<PeerAnswer.Hash>> said) {
    CompactionRule.Verdict verdict = CompactionRule.judge(status.get().self(), own, said);
    List<MemberId> suspects =
        switch (verdict) {
          case CompactionRule.Verdict.Same same -> List.of();
          case CompactionRule.Verdict.Incomplete incomplete -> List.of();
          case CompactionRule.Verdict.Minority(var members) -> members;
          case CompactionRule.Verdict.NoMajority noMajority -> List.of(WHOLE_CLUSTER);
        };
    if (!suspects.isEmpty()) {
      log.atError()
          .addKeyValue("leader-compaction-hash", own)
          .addKeyValue("remote-peer-responses", describe(said))
          .addKeyValue("verdict", verdict)
          .log("Detected compaction hash mismatch");
      suspects.forEach(alarm::raise);
    }
    return !(verdict instanceof CompactionRule.Verdict.Incomplete);
  }

  private CompletableFuture<Void> linearizableRead() {
    CompletableFuture<Void> read = new CompletableFuture<>();
    reads.whenReady(
        Runnable::run,
        Need.EFFECT,
        new LinearizableReads.Callback() {
          @Override
          public void ready() {
            read.complete(null);
          }

          @Override
          public void failed(ReadFailure failure) {
            read.completeExceptionally(
                new IllegalStateException("linearizable read failed: " + failure));
          }
        });
    return read;
  }

  /// Runs a check at a fixed interval, skipping a run if the previous one is still in progress.
  private static final class Round {
    private final Duration interval;
    private final Supplier<CompletableFuture<Void>> check;
    private final AtomicBoolean isUnderWay = new AtomicBoolean();
    private OptionalLong dueNanos = OptionalLong.empty(); // confined to the ticking thread

    Round(Duration interval, Supplier<CompletableFuture<Void>> check) {
      this.interval = interval;
      this.check = check;
    }

    /// The first interval starts on the first call.
    void beginIfDue(long nowNanos, boolean leads) {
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
      if (leads && isUnderWay.compareAndSet(false, true)) {
        var unused =
            check
                .get()
                .whenComplete(
                    (result, failure) -> {
                      isUnderWay.set(false);
                      if (failure != null) {
                        log.atWarn().setCause(failure).log("corruption check failed to complete");
                      }
                    });
      }
    }
  }
}
