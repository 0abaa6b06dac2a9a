package io.kvorum.server.recovery.repair;

import io.kvorum.raft.membership.MemberId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Decides which peer to ask for a snapshot, and when. Pure and not thread-safe.
///
/// Any peer can be down, behind, or damaged itself, so the peers are tried in turn. Changing the
/// source restarts the transfer, so the selector stays with a peer that has accepted the request
/// for as long as that peer responds. An accepted request makes the source read its whole store, so
/// a backoff follows each one that fails. A request that is rejected outright costs nothing, and
/// needs no backoff.
///
/// For example, if peer A is down, the selector moves to B as soon as the request fails. If B
/// accepts and later reports that its verification failed, A is asked again after one second. The
/// next such failure is followed by two seconds.
final class SourceSelector {
  /// The delay before the first request. Without it, peers whose connections are still coming up
  /// would be reported as down.
  static final Duration CONNECT_TIME = Duration.ofMillis(500);

  /// How long a source that has accepted the request can stay silent. A much shorter time would
  /// discard a transfer whenever a busy source misses a few requests, and a much longer one would
  /// delay the repair if the source has crashed.
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

  /// The pause after the first accepted request that fails. It doubles with each further one, up to
  /// [#MAX_BACKOFF].
  static final Duration MIN_BACKOFF = Duration.ofSeconds(1);

  static final Duration MAX_BACKOFF = Duration.ofMinutes(1);

  private final List<MemberId> peers;
  private int position;
  private long notBeforeNanos;
  private long backoffNanos = MIN_BACKOFF.toNanos();

  /// When the current source last responded, if it has accepted the request.
  private OptionalLong lastProgressNanos = OptionalLong.empty();

  SourceSelector(List<MemberId> peers, long nowNanos) {
    this.peers = List.copyOf(peers);
    this.notBeforeNanos = nowNanos + CONNECT_TIME.toNanos();
  }

  /// Returns the peer to ask now, or empty during a backoff.
  Optional<MemberId> source(long nowNanos) {
    return nowNanos - notBeforeNanos < 0 ? Optional.empty() : Optional.of(peers.get(position));
  }

  /// The source is verifying or sending a snapshot, which takes as long as the store requires. A
  /// source whose disk hangs rejects the request instead.
  void onProgress(long nowNanos) {
    lastProgressNanos = OptionalLong.of(nowNanos);
  }

  /// The source has not responded.
  void onNoResponse(long nowNanos) {
    if (lastProgressNanos.isEmpty()
        || nowNanos - lastProgressNanos.getAsLong() >= RESPONSE_TIMEOUT.toNanos()) {
      onRejection(nowNanos);
    }
  }

  /// The source will not send a snapshot.
  void onRejection(long nowNanos) {
    if (lastProgressNanos.isPresent()) {
      notBeforeNanos = nowNanos + backoffNanos;
      backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF.toNanos());
    }
    lastProgressNanos = OptionalLong.empty();
    position = (position + 1) % peers.size();
  }
}
