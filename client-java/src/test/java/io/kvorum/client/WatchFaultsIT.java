package io.kvorum.client;

import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.ClientException.Reason;
import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Watches and caches whose member fails, while another member accepts writes.
@KvorumTest(members = 3)
class WatchFaultsIT {
  private final RecordingListener<String> listener = new RecordingListener<>();
  private TestMember member;
  private KvorumClient client;
  private KvorumClient writer;

  @BeforeEach
  void connect(TestCluster kvorum) {
    member = kvorum.awaitLeader();
    client = KvorumClient.builder(List.of(member.endpoint())).timeout(TIMEOUT).build();
    writer = KvorumClient.builder(List.of(kvorum.follower().endpoint())).timeout(TIMEOUT).build();
  }

  @AfterEach
  void close() {
    client.close();
    writer.close();
  }

  @Test
  void watch_reconnects_missesAndRepeatsNothing() {
    client.watchPrefix("k", listener);
    write("k", "1");
    listener.awaitEvents("k=1");

    whileDisconnected(() -> write("k", "2"));
    write("k", "3");

    listener.awaitEvents("k=1", "k=2", "k=3");
  }

  @Test
  void quietWatch_reconnectsAfterACompaction_continues(TestCluster kvorum) {
    client.watchPrefix("quiet", listener);
    Cache<String, String> sameStream = client.cachePrefix("quiet");
    sameStream.awaitSynced(TIMEOUT);
    write("busy", "1");
    write("busy", "2");
    long compacted = kvorum.compact();
    eventually().until(() -> sameStream.contents().revision() >= compacted);

    whileDisconnected(() -> write("quiet", "1"));

    listener.awaitEvents("quiet=1");
    assertThat(listener.errors).isEmpty();
  }

  @Test
  void watch_revisionIsCompacted_tellsTheListener(TestCluster kvorum) {
    write("k", "1");
    long revision = client.get("k").orElseThrow().modRevision();
    write("k", "2");
    kvorum.compact();
    client.get("k"); // makes the member apply the compaction

    client.watchPrefix("k", revision, listener);

    assertThat(listener.awaitError().reason()).isEqualTo(Reason.COMPACTED);
  }

  @Test
  void cache_missesACompactedHistory_relistsAndReportsTheDifferences(TestCluster kvorum) {
    List.of("changed", "deleted", "same").forEach(key -> write(key, "1"));
    Cache<String, String> cache = client.cachePrefix("");
    cache.subscribe(listener);
    cache.awaitSynced(TIMEOUT);
    listener.awaitEvents("changed=1", "deleted=1", "same=1");

    whileDisconnected(() -> {
      eventually().until(() -> !cache.isSynced());
      write("changed", "2");
      write("new", "1");
      eventually().ignoreExceptions().untilAsserted(() -> writer.delete("deleted"));
      kvorum.compact();
      writer.get("same"); // outlasts the compaction on the leader
      assertThat(cache.get("deleted")).isPresent();
    });

    listener.awaitEvents("changed=1", "deleted=1", "same=1", "changed=2", "new=1", "-deleted");
    cache.awaitSynced(TIMEOUT);
    write("same", "2");
    eventually().until(() -> cache.get("same").equals(writer.get("same")));
    assertThat(cache.contents().keyValues()).containsExactlyElementsOf(writer.scanPrefix(""));
  }

  @Test
  void member_isDown_failuresNameItAndTheCacheLoadsLater(TestCluster kvorum) {
    write("k", "v");
    TestMember down = kvorum.follower();
    down.crash();
    String address = down.endpoint().getAuthority();
    try (KvorumClient lonely = KvorumClient.connect(List.of(down.endpoint()))) {
      KeyValueStore<String, String> hasty = lonely.withTimeout(Duration.ofMillis(200));
      Cache<String, String> cache = lonely.withTimeout(Duration.ofSeconds(1)).cachePrefix("");

      // On a slow machine, the first attempts can time out before the connection is refused.
      List<ThrowingCallable> calls =
          List.of(
              () -> hasty.watchPrefix("k", listener),
              () -> hasty.register("r", "v", TIMEOUT),
              () -> cache.awaitSynced(Duration.ofMillis(10)));
      for (ThrowingCallable call : calls) {
        eventually().untilAsserted(() -> assertThatThrownBy(call).hasMessageContaining(address));
      }
      assertThatThrownBy(cache::contents).isInstanceOf(ClientException.class);
      down.restart();

      cache.awaitSynced(TIMEOUT);
      assertThat(cache.get("k")).isPresent();
      assertThat(cache.get("r")).isEmpty();
      assertThat(listener.errors).isEmpty();
    }
  }

  /// Writes exactly once, even if a stall causes an election and thus an unknown outcome.
  private void write(String key, String value) {
    eventually()
        .ignoreExceptions()
        .until(() ->
            writer.transaction(transaction -> {
              if (!transaction.get(key).equals(Optional.of(value))) {
                transaction.put(key, value);
              }
              return true;
            }));
  }

  private void whileDisconnected(Runnable action) {
    Fault blocked = member.blockClients();
    member.resetConnections();
    action.run();
    blocked.close();
  }
}
