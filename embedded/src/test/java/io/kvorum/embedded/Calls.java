package io.kvorum.embedded;

import static io.kvorum.embedded.JetcdClient.TIMEOUT;
import static io.kvorum.embedded.JetcdClient.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.etcd.jetcd.ClientBuilder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/// Calls on a new connection, so that a member's earlier outage cannot delay them. They are
/// retried, because a stall of the test machine can cause an election at any time.
final class Calls {
  private Calls() {}

  /// Returns a client that reports an error instead of waiting or retrying.
  static ClientBuilder failFast(TestMember member) {
    return JetcdClient.builder(member).waitForReady(false).retryMaxAttempts(0);
  }

  static JetcdClient asRoot(TestMember member, String password) {
    return new JetcdClient(failFast(member).user(bytes("root")).password(bytes(password)).build());
  }

  /// Returns the new revision.
  static long put(TestMember member, String key, String value) {
    try (JetcdClient client = JetcdClient.of(member)) {
      return eventually(() -> client.put(key, value).join()).getHeader().getRevision();
    }
  }

  /// Returns the member's local value of the key, or nothing if it has none. This call is not
  /// retried, so the member must already be serving clients and have caught up.
  static List<String> localValue(TestMember member, String key) {
    try (JetcdClient client = new JetcdClient(failFast(member).build())) {
      return client.getSerializable(key).stream().map(kv -> kv.getValue().toString(UTF_8)).toList();
    }
  }

  static long memberId(TestMember member) {
    try (JetcdClient client = JetcdClient.of(member)) {
      return eventually(() -> client.jetcd().getKVClient().get(bytes("any")).join())
          .getHeader()
          .getMemberId();
    }
  }

  static <T> T eventually(Callable<T> call) {
    return await()
        .pollDelay(Duration.ZERO)
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(call, result -> true);
  }
}
