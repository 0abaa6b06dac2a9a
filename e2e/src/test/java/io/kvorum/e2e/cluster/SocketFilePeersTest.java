package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.Ports;
import io.kvorum.e2e.cluster.PlainCluster.Member;
import io.kvorum.e2e.cluster.PlainCluster.Place;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Members that reach each other through Unix sockets (`unix://` URLs).
class SocketFilePeersTest {
  private static final Duration ENOUGH = Duration.ofSeconds(60);
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @TempDir private Path directory;

  private Place place(String name) throws IOException {
    Path home = Files.createDirectory(directory.resolve(name));
    return new Place(name, home, "unix://" + home.resolve("peer.sock"), Ports.free());
  }

  @Test
  void learner_joinsBySocketFiles_andFollowsAgainAfterTheFounderWasKilled() throws Exception {
    Place first = place("n0");
    Place second = place("n1");
    try (Member founder = new Member(first, first.spawn(first.entry()))) {
      founder.process().awaitHealthy();
      var _ =
          founder
              .cluster()
              .memberAdd(
                  MemberAddRequest.newBuilder()
                      .addPeerURLs(second.peerUrl())
                      .setIsLearner(true)
                      .build());
      try (Member learner =
          new Member(
              second,
              second.spawn(
                  PlainCluster.founders(List.of(first, second)),
                  "--initial-cluster-state=existing"))) {
        put(founder, "1");
        awaitValue(learner, "1");

        founder.process().kill(); // its socket file stays
        founder.startAgain();

        put(founder, "2");
        awaitValue(learner, "2");
      }
    }
  }

  private static void put(Member member, String value) {
    var _ =
        member
            .kv()
            .put(
                PutRequest.newBuilder()
                    .setKey(KEY)
                    .setValue(ByteString.copyFromUtf8(value))
                    .build());
  }

  private static void awaitValue(Member learner, String value) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + ENOUGH.toNanos();
    RangeRequest read = RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();
    while (learner.kv().range(read).getKvsList().stream()
        .noneMatch(pair -> pair.getValue().toStringUtf8().equals(value))) {
      assertThat(System.nanoTime()).as("the learner has " + value).isLessThan(deadlineNanos);
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }
}
