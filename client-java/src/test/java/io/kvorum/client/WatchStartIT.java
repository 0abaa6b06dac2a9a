package io.kvorum.client;

import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A write and a later watch can reach different members, and a follower applies the write after
/// the leader has acknowledged it.
@KvorumTest(members = 3)
class WatchStartIT {
  private static final int ROUNDS = 50;

  @Test
  void writeAcknowledgedByAnotherMember_watchStarts_doesNotDeliverIt(TestCluster kvorum) {
    try (KvorumClient writer =
            KvorumClient.builder(List.of(kvorum.awaitLeader().endpoint()))
                .timeout(TIMEOUT)
                .build();
        KvorumClient client =
            KvorumClient.builder(List.of(kvorum.follower().endpoint())).timeout(TIMEOUT).build()) {
      client.watchKey("keeps the stream open", new RecordingListener<>());
      for (int round = 0; round < ROUNDS; round++) {
        String key = "k" + round;
        RecordingListener<String> listener = new RecordingListener<>();
        long before = put(writer, key);

        client.watchPrefix(key + "/", listener);
        put(writer, key);

        eventually().until(() -> !listener.events.isEmpty());
        assertThat(listener.events.get(0).revision()).isGreaterThan(before);
      }
    }
  }

  /// Retries, because a stall can cause an election. Does not use Awaitility, whose delay would let
  /// the follower catch up.
  private static long put(KvorumClient writer, String prefix) {
    while (true) {
      try {
        return writer.put(prefix + "/key", "v");
      } catch (ClientException e) {
        if (e.outcome() != ClientException.Outcome.UNKNOWN) {
          throw e;
        }
      }
    }
  }
}
