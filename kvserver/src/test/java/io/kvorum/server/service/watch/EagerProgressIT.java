package io.kvorum.server.service.watch;

import static io.kvorum.server.service.watch.WatchTestClient.UNBOUNDED;
import static io.kvorum.server.service.watch.WatchTestClient.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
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

  /// Returns a stream that has had the response to one progress request.
  private WatchTestClient askOnce(Metadata headers) throws InterruptedException {
    WatchTestClient client = new WatchTestClient(channel, UNBOUNDED, headers);
    client.create(key("quiet"));
    client.requestProgress();
    assertThat(client.next().getCreated()).isTrue();
    assertThat(client.next().getWatchId()).isEqualTo(-1);
    return client;
  }

  @Test
  void twoCallsAsked_otherKeyChanges_onlyTheOneThatHasNotDeclinedIsNotified()
      throws InterruptedException {
    Metadata decline = new Metadata();
    decline.put(
        Metadata.Key.of("kvorum-eager-progress", Metadata.ASCII_STRING_MARSHALLER), "false");
    WatchTestClient declining = askOnce(decline);
    WatchTestClient ordinary = askOnce(new Metadata());

    member.put("other", "v");

    WatchResponse notification = ordinary.next();
    assertThat(notification.getWatchId()).isEqualTo(-1);
    assertThat(notification.getHeader().getRevision()).isEqualTo(2);
    declining.cancel(0); // its response would follow a notification
    assertThat(declining.next().getCanceled()).isTrue();
  }
}
