package io.kvorum.replica.integrity;

import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Remembers that a verification has found a corrupt file, and stops the member once the other
/// voters have a quorum without it (decision 19). Stopping earlier would turn damage that no
/// request has hit into an outage, and neither a repair nor a replacement could end it. Meanwhile,
/// the checksums keep the member from serving wrong data.
///
/// Thread-safe.
public final class CorruptionLatch {
  private static final Logger log = LoggerFactory.getLogger(CorruptionLatch.class);

  /// A peer that has just connected may be about to say that it is damaged. Each member waits for a
  /// different multiple of this time, so that two members that were waiting for the same peer do
  /// not both stop.
  static final Duration SETTLING_TIME = Duration.ofSeconds(2);

  private final MemberId self;
  private final Supplier<Set<MemberId>> voters;
  private final BiPredicate<MemberId, Duration> isConnectedFor;
  private final Consumer<Throwable> onFailure;
  private volatile Optional<Exception> corruption = Optional.empty();

  /// @param isConnectedFor whether a peer can confirm a state, and has been taking part in Raft for
  ///   at least a given time
  /// @param onFailure stops the member
  public CorruptionLatch(
      MemberId self,
      Supplier<Set<MemberId>> voters,
      BiPredicate<MemberId, Duration> isConnectedFor,
      Consumer<Throwable> onFailure) {
    this.self = self;
    this.voters = voters;
    this.isConnectedFor = isConnectedFor;
    this.onFailure = onFailure;
  }

  void set(Exception failure) {
    log.atError()
        .addKeyValue("error", failure)
        .log("found a corrupt file; stopping as soon as the others have a quorum");
    corruption = Optional.of(failure);
  }

  /// Called when a scrub has found nothing, because the file has since been dropped.
  void clear() {
    corruption = Optional.empty();
  }

  boolean isSet() {
    return corruption.isPresent();
  }

  /// Called a few times per second.
  void tick() {
    corruption.filter(unused -> haveOthersQuorum()).ifPresent(onFailure);
  }

  private boolean haveOthersQuorum() {
    Set<MemberId> current = voters.get();
    long position = current.stream().filter(voter -> voter.compareTo(self) < 0).count();
    Duration settlingTime = SETTLING_TIME.multipliedBy(position + 1);
    return Quorum.of(Configuration.ofVoters(current))
        .hasQuorum(voter -> !voter.equals(self) && isConnectedFor.test(voter, settlingTime));
  }
}
