package io.kvorum.replica.integrity;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.HashVote.Verdict;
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
import java.util.concurrent.CompletableFuture;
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

  private final Sources sources;
  private final PeerBroadcaster.Broadcast<PeerStateHashesRequest, PeerStateHashesResponse> method;
  private final Duration interval;
  private final CorruptAlarm alarm;
  private final Consumer<Throwable> onFailure;
  private final AtomicLong confirmedIndex = new AtomicLong();
  private volatile @Nullable Alteration alteration;
  private DivergencePolicy policy; // this and the following fields are confined to the tick
  private @Nullable CompletableFuture<Check> pending;
  private long lastCheckNanos;

  /// The inputs of a comparison.
  ///
  /// @param hashes supplies the hashes of the current database
  /// @param voters supplies the voters as of the last applied batch

  public record Sources(
      MemberId self,
      Supplier<StateHashes> hashes,
      Supplier<Set<MemberId>> voters,
      PeerBroadcaster peers) {}

  /// The member's settings.
  ///
  /// @param interval the time between checks; zero disables them
  public record Options(Duration interval, boolean autoRepair) {}

  /// A finding of the scrub. It lapses if a snapshot replaces the `database`.
  private record Alteration(StateHashes database, String description) {}

  private record Check(
      StateHashes database, HashComparison result, int voterCount, Optional<String> alteration) {}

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
    return poll()
        .thenApply(
            peers -> {
              Set<MemberId> voters = sources.voters().get();
              HashComparison result =
                  altered.isPresent()
                      ? HashComparison.ofAltered(sources.self(), voters, database.samples(), peers)
                      : HashComparison.of(sources.self(), voters, database.samples(), peers);
              return new Check(database, result, voters.size(), altered);
            });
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
  }

  private boolean isDue(long nowNanos) {
    Duration elapsed = Duration.ofNanos(nowNanos - lastCheckNanos);
    return interval.isZero()
        ? alterationOf(database()).isPresent() && elapsed.compareTo(FALLBACK_INTERVAL) >= 0
        : elapsed.compareTo(interval) >= 0;
  }

  private void act(Check check) {
    HashComparison result = check.result();
    if (result.verdict() == Verdict.CONFIRMED) {
      confirmedIndex.accumulateAndGet(result.index(), Math::max);
    }
    DivergencePolicy.Decision decision =
        policy.decide(result.verdict(), check.voterCount(), check.alteration().isPresent());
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

  private CompletableFuture<Map<MemberId, List<Sample>>> poll() {
    return method
        .callAll(PeerStateHashesRequest.getDefaultInstance())
        .thenApply(
            responses -> {
              Map<MemberId, List<Sample>> samples = new TreeMap<>();
              for (PeerBroadcaster.MemberResponse<PeerStateHashesResponse> each : responses) {
                MemberId member = new MemberId(each.member().getId());
                each.response().ifPresent(response -> samples.put(member, decode(response)));
              }
              return samples;
            });
  }

  private static PeerStateHashesResponse encode(List<Sample> samples) {
    PeerStateHashesResponse.Builder response = PeerStateHashesResponse.newBuilder();
    for (Sample sample : samples) {
      response.addSamples(
          PeerStateHashesResponse.Sample.newBuilder()
              .setLastIndex(sample.lastIndex())
              .setLength(sample.length())
              .setHash(sample.hash()));
    }
    return response.build();
  }

  private static List<Sample> decode(PeerStateHashesResponse response) {
    return response.getSamplesList().stream()
        .map(sample -> new Sample(sample.getLastIndex(), sample.getLength(), sample.getHash()))
        .toList();
  }
}
