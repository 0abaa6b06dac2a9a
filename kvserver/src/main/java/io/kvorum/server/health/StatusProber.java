package io.kvorum.server.health;

import io.kvorum.replica.proto.peer.ServerStatus;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.peer.StatusEndpoint;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// Asks the members that are not connected to this one whether they are running, and what they are
/// doing. Thread-safe.
///
/// @param executor runs the blocking requests, each on a thread of its own
public record StatusProber(TlsConfig tls, Executor executor) {
  /// Keeps `doctor` responsive if a host is down, or its name does not resolve.
  private static final Duration TIMEOUT = Duration.ofMillis(800);

  /// Returns the status of each member that responds in time, by member ID.
  CompletableFuture<Map<Long, ServerStatus>> probe(List<Member> members) {
    return members.isEmpty()
        ? CompletableFuture.completedFuture(Map.of())
        : CompletableFuture.supplyAsync(() -> askAll(members), executor);
  }

  private Map<Long, ServerStatus> askAll(List<Member> members) {
    Map<Long, ServerStatus> statuses = new ConcurrentHashMap<>();
    CountDownLatch pending = new CountDownLatch(members.size());
    for (Member member : members) {
      executor.execute(() -> {
        StatusEndpoint.fetch(member.getPeerUrlsList(), TIMEOUT, tls)
            .ifPresent(status -> statuses.put(member.getId(), status));
        pending.countDown();
      });
    }
    try {
      var unused = pending.await(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the member is being closed
    }
    return new TreeMap<>(statuses); // a late response must not change the result
  }
}
