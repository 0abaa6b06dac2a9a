package io.kvorum.replica.integrity;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.HashVote.Verdict;
import io.kvorum.replica.data.SnapshotConfirmation;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.proto.peer.PeerStateHashesRequest;
import io.kvorum.replica.proto.peer.PeerStateHashesResponse;
import io.kvorum.replica.state.StateHashes;
import io.kvorum.replica.state.StateHashes.Sample;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Periodically compares this member's state hashes with those of its peers, and acts on the result
/// according to the [DivergencePolicy]. A member judges only itself.
///
/// Thread-safe, except that [#tick] must be called from a single thread.
public final class DivergenceMonitor {
  private static final Logger log = LoggerFactory.getLogger(DivergenceMonitor.class);

  /// How often a member with altered data looks for a majority if periodic checks are disabled.
  private static final Duration FALLBACK_INTERVAL = Duration.ofSeconds(5);

  /// How often a member that installed a snapshot compares hashes. Until its state is confirmed, it
  /// cannot help to repair a peer.
  private static final Duration COPY_INTERVAL = Duration.ofSeconds(1);

  private final Sources sources;
  private final PeerBroadcaster.Broadcast<PeerStateHashesRequest, PeerStateHashesResponse> method;
  private final Duration interval;
  private final CorruptAlarm alarm;
  private final Consumer<Throwable> onFailure;
  private final AtomicLong confirmedIndex = new AtomicLong();
  private final Set<MemberId> snapshotChecks = ConcurrentHashMap.newKeySet(); // in flight
  private final AtomicBoolean isWithholdingSnapshots = new AtomicBoolean();
  private volatile boolean isDisputed;
  private volatile Set<MemberId> copies = Set.of();
  private volatile @Nullable Alteration alteration;
  private DivergencePolicy policy; // this and the following fields are confined to the tick
  private @Nullable CompletableFuture<Check> pending;
  private long lastCheckNanos;
  private long lastConfirmationNanos;
  private @Nullable CompletableFuture<Check> confirmation;

  /// The inputs of a comparison.
  ///
  /// @param hashes supplies the hashes of the current database
  /// @param voters supplies the voters as of the last applied batch

  public record Sources(
      MemberId self,
      Supplier<StateHashes> hashes,
      Supplier<Set<MemberId>> voters,
      PeerBroadcaster peers,
      SnapshotConfirmation confirmation,
      Executor background) {}

  /// The member's settings.
  ///
  /// @param interval the time between checks; zero disables them
  public record Options(Duration interval, boolean autoRepair) {}

  /// A finding of the scrub. It lapses if a snapshot replaces the `database`.
  private record Alteration(StateHashes database, String description) {}

  private record Check(StateHashes database, HashPoll poll, Optional<String> alteration) {
    HashComparison result() {
      return alteration.isPresent() ? poll.compareAsAltered() : poll.compare();
    }
  }

  /// @param onFailure stops the member, given a [DivergedStateException]
  public DivergenceMonitor(
      Sources sources,
      Options options,
      CorruptAlarm alarm,
      Consumer<Throwable> onFailure,
      long nowNanos) {
    this.sources = sources;
    this.interval = options.interval();
    this.alarm = alarm;
    this.onFailure = onFailure;
    this.policy = new DivergencePolicy(options.autoRepair(), 0);
    this.lastCheckNanos = nowNanos;
    this.lastConfirmationNanos = nowNanos;
    this.method =
        sources
            .peers()
            .register(
                "StateHashes",
                PeerStateHashesRequest.parser(),
                PeerStateHashesResponse.parser(),
                request -> completedFuture(encode(samples())));
  }

  /// Returns the samples to report to peers. A member whose data has been altered confirms no one.
  private List<Sample> samples() {
    StateHashes database = database();
    return alterationOf(database).isPresent() ? List.of() : database.samples();
  }

  /// Returns the highest index at which a majority has confirmed this member's state, or 0.
  public long confirmedIndex() {
    return confirmedIndex.get();
  }

  /// Returns an object that identifies the current database.
  StateHashes database() {
    return sources.hashes().get();
  }

  /// Records that the rows of `database` do not match its hashes.
  void onAltered(StateHashes database, String description) {
    if (database.equals(database())) {
      log.atError().addKeyValue("finding", description).log("stored data has been altered");
      alteration = new Alteration(database, description);
    }
  }

  private Optional<String> alterationOf(StateHashes database) {
    return Optional.ofNullable(alteration)
        .filter(found -> found.database().equals(database))
        .map(Alteration::description);
  }

  /// Compares the hashes now, without acting on the result.
  CompletableFuture<HashComparison> compare() {
    return check().thenApply(Check::result);
  }

  private CompletableFuture<Check> check() {
    StateHashes database = database();
    // Read before the poll, so that two members with altered data cannot count on each other.
    Optional<String> altered = alterationOf(database);
    return method
        .callAll(PeerStateHashesRequest.getDefaultInstance())
        .thenApply(responses -> new Check(database, toPoll(database, responses), altered));
  }

  /// Returns whether the latest check found a difference in which no majority confirmed this
  /// member.
  public boolean isDisputed() {
    return isDisputed;
  }

  /// Returns whether `member` was an unconfirmed copy at the latest check.
  public boolean isCopy(MemberId member) {
    return copies.contains(member);
  }

  /// Compares the hashes, and runs `send` unless a snapshot would spread a disputed state. The
  /// caller must retry. Never blocks.
  public void whenSnapshotAllowed(MemberId receiver, Runnable send) {
    if (snapshotChecks.add(receiver)) {
      var unused =
          check()
              .whenComplete((check, failure) -> snapshotChecks.remove(receiver))
              .thenAccept(check -> sendOrWithhold(check, receiver, send));
    }
  }

  private void sendOrWithhold(Check check, MemberId receiver, Runnable send) {
    if (check.alteration().isEmpty()
        && check.poll().allowsSnapshot(receiver, alarm.isAnyActive())) {
      isWithholdingSnapshots.set(false);
      send.run();
    } else if (!isWithholdingSnapshots.getAndSet(true)) {
      log.atError()
          .addKeyValue("peer", receiver)
          .addKeyValue("remedy", CorruptAlarm.REMEDY)
          .log("withholding a snapshot, because this member's state is in dispute");
    }
  }

  /// Called a few times per second.
  public void tick(long nowNanos) {
    if (pending != null && pending.isDone()) {
      Check check = pending.join();
      pending = null;
      if (check.database().equals(database())) {
        act(check);
      }
    }
    if (pending == null && isDue(nowNanos)) {
      lastCheckNanos = nowNanos;
      pending = check();
    }
    confirmCopy(nowNanos);
  }

  /// Runs even if periodic checks are disabled, because the others need this member as a confirming
  /// peer.
  private void confirmCopy(long nowNanos) {
    if (confirmation != null && confirmation.isDone()) {
      recordIfConfirmed(confirmation.join().result());
      confirmation = null;
    }
    if (confirmation == null
        && sources.confirmation().isCopy()
        && nowNanos - lastConfirmationNanos >= COPY_INTERVAL.toNanos()) {
      lastConfirmationNanos = nowNanos;
      confirmation = check();
    }
  }

  private void recordIfConfirmed(HashComparison result) {
    if (result.verdict() == Verdict.CONFIRMED) {
      sources.confirmation().onConfirmed(result.index(), sources.background());
      confirmedIndex.accumulateAndGet(result.index(), Math::max);
    }
  }

  private boolean isDue(long nowNanos) {
    Duration elapsed = Duration.ofNanos(nowNanos - lastCheckNanos);
    return interval.isZero()
        ? alterationOf(database()).isPresent() && elapsed.compareTo(FALLBACK_INTERVAL) >= 0
        : elapsed.compareTo(interval) >= 0;
  }

  private void act(Check check) {
    HashComparison result = check.result();
    recordIfConfirmed(result);
    copies = check.poll().copies();
    isDisputed = result.difference().isPresent();
    DivergencePolicy.Decision decision =
        policy.decide(
            result.verdict(), check.poll().voters().size(), check.alteration().isPresent());
    policy = decision.next();
    switch (decision.action()) {
      case NONE -> {
        if (result.verdict() == Verdict.SPLIT && policy.splitCount() == 1) {
          log.atWarn()
              .addKeyValue("finding", describe(check))
              .log("waiting for a majority to judge the state");
        }
      }
      case REPAIR -> onFailure.accept(new DivergedStateException(describe(check)));
      case ALARM_FOR_SELF -> raise(sources.self(), check);
      case ALARM_FOR_CLUSTER -> raise(CorruptAlarm.ALL_MEMBERS, check);
    }
  }

  private void raise(MemberId member, Check check) {
    if (!alarm.isActive(member)) {
      log.atError()
          .addKeyValue("finding", describe(check))
          .log("state has diverged and cannot be repaired");
      alarm.raise(member);
    }
  }

  private static String describe(Check check) {
    return check
        .alteration()
        .map(description -> "stored data has been altered: " + description)
        .or(check.result()::difference)
        .orElseThrow();
  }

  private HashPoll toPoll(
      StateHashes database,
      List<PeerBroadcaster.MemberResponse<PeerStateHashesResponse>> responses) {
    Map<MemberId, List<Sample>> samples = new TreeMap<>();
    Set<MemberId> unconfirmed = new TreeSet<>();
    for (var each : responses) {
      MemberId member = new MemberId(each.member().getId());
      each.response().ifPresent(response -> samples.put(member, decode(response)));
      each.response()
          .filter(PeerStateHashesResponse::getCopy)
          .ifPresent(copy -> unconfirmed.add(member));
    }
    return new HashPoll(
        sources.self(), sources.voters().get(), unconfirmed, database.samples(), samples);
  }

  private PeerStateHashesResponse encode(List<Sample> samples) {
    PeerStateHashesResponse.Builder response = PeerStateHashesResponse.newBuilder();
    for (Sample sample : samples) {
      response.addSamples(
          PeerStateHashesResponse.Sample.newBuilder()
              .setLastIndex(sample.lastIndex())
              .setLength(sample.length())
              .setHash(sample.hash()));
    }
    return response.setCopy(sources.confirmation().isCopy()).build();
  }

  private static List<Sample> decode(PeerStateHashesResponse response) {
    return response.getSamplesList().stream()
        .map(sample -> new Sample(sample.getLastIndex(), sample.getLength(), sample.getHash()))
        .toList();
  }
}
