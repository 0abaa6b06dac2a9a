package io.kvorum.server.recovery.repair;

import io.kvorum.raft.membership.MemberId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Decides which peer to ask for a snapshot. It stays with one that is working on the request, and
/// otherwise tries them in turn. Pure and not thread-safe.
final class SourceSelector {
  /// Lets the connections come up, so that running peers are not reported as down.
  static final Duration CONNECT_TIME = Duration.ofMillis(500);

  /// A busy source can miss a few requests, and changing sources restarts the transfer.
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

  /// Bounds the wait for a source that responds, but whose disk hangs.
  static final Duration ATTEMPT_TIMEOUT = Duration.ofHours(1);

  /// Each attempt makes a source read its whole store, so failed ones are spaced out.
  static final Duration MIN_BACKOFF = Duration.ofSeconds(1);

  static final Duration MAX_BACKOFF = Duration.ofMinutes(1);

  private final List<MemberId> peers;
  private int position;
  private long notBeforeNanos;
  private long backoffNanos = MIN_BACKOFF.toNanos();
  private Optional<Attempt> attempt = Optional.empty();

  /// A request that the current source has accepted.
  private record Attempt(long startNanos, long lastResponseNanos) {}

  SourceSelector(List<MemberId> peers, long nowNanos) {
    this.peers = List.copyOf(peers);
    this.notBeforeNanos = nowNanos + CONNECT_TIME.toNanos();
  }

  /// Returns the peer to ask now, or empty during a backoff.
  Optional<MemberId> source(long nowNanos) {
    return nowNanos - notBeforeNanos < 0 ? Optional.empty() : Optional.of(peers.get(position));
  }

  /// The source is verifying or sending a snapshot.
  void onProgress(long nowNanos) {
    long startNanos = attempt.map(Attempt::startNanos).orElse(nowNanos);
    attempt = Optional.of(new Attempt(startNanos, nowNanos));
    if (nowNanos - startNanos >= ATTEMPT_TIMEOUT.toNanos()) {
      onRejection(nowNanos);
    }
  }

  /// The source has not responded.
  void onNoResponse(long nowNanos) {
    if (attempt.isEmpty()
        || nowNanos - attempt.get().lastResponseNanos() >= RESPONSE_TIMEOUT.toNanos()) {
      onRejection(nowNanos);
    }
  }

  /// The source will not send a snapshot.
  void onRejection(long nowNanos) {
    if (attempt.isPresent()) {
      notBeforeNanos = nowNanos + backoffNanos;
      backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF.toNanos());
    }
    attempt = Optional.empty();
    position = (position + 1) % peers.size();
  }
}
