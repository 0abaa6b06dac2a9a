package io.kvorum.spring;

import io.kvorum.client.Bytes;
import io.kvorum.client.Cache;
import io.kvorum.client.ClientException;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.Codec;
import io.kvorum.client.KeyValueReader;
import io.kvorum.client.KvorumClient;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Checks that a cluster is reachable and has a quorum, with a linearizable read of the key
/// `health`, as `etcdctl endpoint health` does. The instance's member must be running too, its
/// campaign must not be failing, and no cache may have been stale for longer than the timeout.
final class HealthCheck {
  private final KeyValueReader<String, Bytes> store;
  private final Optional<InstanceMember> member;
  private final Optional<LeaderElection> election;
  private final Duration timeout;
  private final Map<Cache<?, ?>, String> cacheNames = new ConcurrentHashMap<>();

  HealthCheck(
      KvorumClient client,
      Duration timeout,
      Optional<InstanceMember> member,
      Optional<LeaderElection> election) {
    this.store = client.withTimeout(timeout).withCodec(Codec.bytes());
    this.member = member;
    this.election = election;
    this.timeout = timeout;
    client.onCache((name, cache) -> {
      cacheNames.put(cache, name);
      var unused = cache.done().whenComplete((result, error) -> cacheNames.remove(cache));
    });
  }

  /// Runs the check, and returns why it failed, or empty if it passed.
  Optional<Throwable> failure() {
    return member
        .filter(local -> !local.isRunning())
        .map(local ->
            local.failure().orElse(new IllegalStateException("the embedded member is starting")))
        .or(() -> election.flatMap(LeaderElection::failure))
        .or(this::readFailure)
        .or(this::staleCache);
  }

  private Optional<IllegalStateException> staleCache() {
    return cacheNames.entrySet().stream()
        .filter(open -> open.getKey().staleness().compareTo(timeout) > 0)
        .findAny()
        .map(stale ->
            new IllegalStateException(
                "the cache of "
                    + stale.getValue()
                    + " is stale"
                    + stale.getKey().failure().map(cause -> ": " + cause.getMessage()).orElse("")));
  }

  private Optional<ClientException> readFailure() {
    try {
      store.get("health");
      return Optional.empty();
    } catch (ClientException e) {
      // The application's user does not need permission to read this particular key.
      return e.reason() == Reason.PERMISSION_DENIED ? Optional.empty() : Optional.of(e);
    }
  }
}
