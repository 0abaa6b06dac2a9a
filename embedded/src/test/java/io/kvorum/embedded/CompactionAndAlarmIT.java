package io.kvorum.embedded;

import static io.kvorum.embedded.JetcdClient.TIMEOUT;
import static io.kvorum.embedded.JetcdClient.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.WatchOption;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Shows what a client sees when history is compacted or the store runs out of space.
class CompactionAndAlarmIT {
  private final TestCluster kvorum = TestCluster.start();
  private final JetcdClient client = JetcdClient.of(kvorum.leader());

  @AfterEach
  void close() {
    client.close();
    kvorum.close();
  }

  @Test
  void history_compacted_watchFromThePastFails() {
    long first = client.put("key", "old").join().getHeader().getRevision();
    long last = client.put("key", "new").join().getHeader().getRevision();

    assertThat(kvorum.compact()).isEqualTo(last);

    CompletableFuture<Throwable> error = new CompletableFuture<>();
    Watch.Listener listener = Watch.listener(response -> {}, (Throwable e) -> error.complete(e));
    WatchOption fromFirst = WatchOption.builder().withRevision(first).build();
    var unused = client.jetcd().getWatchClient().watch(bytes("key"), fromFirst, listener);
    assertThat(error).succeedsWithin(TIMEOUT).asString().contains("compacted");
    assertThat(kvorum.compact()).isEqualTo(last);
  }

  @Test
  void noSpace_raisedTwice_rejectsPutsUntilBothFaultsAreClosed() {
    client.put("key", "value").join();

    Fault first = kvorum.raiseNoSpace();
    Fault second = kvorum.raiseNoSpace();
    first.close();

    assertThatThrownBy(client.put("key", "rejected")::join)
        .hasMessageContaining("database space exceeded");
    assertThat(client.get("key")).hasSize(1);
    second.close();
    assertThat(client.put("key", "accepted")).succeedsWithin(TIMEOUT);
  }
}
