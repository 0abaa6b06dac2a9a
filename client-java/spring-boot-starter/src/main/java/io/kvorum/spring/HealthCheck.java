package io.kvorum.spring;

import io.kvorum.client.Bytes;
import io.kvorum.client.ClientException;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.Codec;
import io.kvorum.client.KeyValueReader;
import io.kvorum.client.KvorumClient;
import java.time.Duration;
import java.util.Optional;

/// Checks that a cluster is reachable and has a quorum, with a linearizable read of the key
/// `health`, as `etcdctl endpoint health` does.
final class HealthCheck {
  private final KeyValueReader<String, Bytes> store;

  HealthCheck(KvorumClient client, Duration timeout) {
    store = client.withTimeout(timeout).store(Codec.bytes());
  }

  /// Runs the check, and returns why it failed, or empty if it passed.
  Optional<ClientException> failure() {
    try {
      store.get("health");
      return Optional.empty();
    } catch (ClientException e) {
      // The application's user does not need permission to read this particular key.
      return e.reason() == Reason.PERMISSION_DENIED ? Optional.empty() : Optional.of(e);
    }
  }
}
