package io.kvorum.server.service.watch;

import static io.kvorum.server.service.watch.WatchTestClient.UNBOUNDED;
import static io.kvorum.server.service.watch.WatchTestClient.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.kvorum.proto.etcd.WatchResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which calls get eager progress (decision 37). The clock stands still, so its period does
/// not end.
class EagerProgressIT {
  private WatchTestMember member;
  private ManagedChannel channel;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    member = new WatchTestMember(directory, Duration.ofMinutes(10), () -> 0);
    channel = member.connect();
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    member.close();
  }

  /// Returns a stream that has had the responses to `count` progress requests.
  private WatchTestClient ask(int count) throws InterruptedException {
    WatchTestClient client = new WatchTestClient(channel, UNBOUNDED);
    client.create(key("quiet"));
    assertThat(client.next().getCreated()).isTrue();
    for (int i = 0; i < count; i++) {
      client.requestProgress();
      assertThat(client.next().getWatchId()).isEqualTo(-1);
    }
    return client;
  }

  @Test
  void twoCallsAsked_otherKeyChanges_onlyTheOneThatAskedTwiceIsNotified()
      throws InterruptedException {
    WatchTestClient once = ask(1);
    WatchTestClient twice = ask(2);

    member.put("other", "v");

    WatchResponse notification = twice.next();
    assertThat(notification.getWatchId()).isEqualTo(-1);
    assertThat(notification.getHeader().getRevision()).isEqualTo(2);
    once.cancel(0); // its response would follow a notification
    assertThat(once.next().getCanceled()).isTrue();
  }
}
