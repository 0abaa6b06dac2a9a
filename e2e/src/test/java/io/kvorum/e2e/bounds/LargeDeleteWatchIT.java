package io.kvorum.e2e.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Deletes a whole prefix in one request while clients watch it. Even one watcher's events would
/// not fit in the server's heap (decision 9).
@Tag("full")
class LargeDeleteWatchIT {
  private static final int READERS = 4;
  private static final SmallKeys KEYS = new SmallKeys("registry/pods/namespace/", 200_000);

  /// This variable overrides the JVM's command-line options.
  private static final Map<String, String> SMALL_HEAP =
      Map.of("_JAVA_OPTIONS", "-Xmx112m -XX:NewSize=16m -XX:MaxNewSize=24m");

  @TempDir private Path directory;

  @Test
  void largeDelete_withStalledWatchers_activeWatchersGetAllEventsBeforeAndAfterRestart()
      throws Exception {
    try (ServerProcess server = ServerProcess.kvorum(directory, SMALL_HEAP)) {
      long revision = deleteWhileWatched(server);
      server.kill();

      try (ServerProcess restarted = server.restart();
          EventCounter resumed = EventCounter.since(restarted, KEYS, revision)) {
        assertThat(resumed.allDeletedAt()).isEqualTo(revision);
        assertThat(restarted.isAlive()).isTrue();
      }
    }
  }

  /// Deletes all keys while clients watch them, and returns the revision of the delete. Does not
  /// rely on the delete response: on a slow machine the request can time out and still be applied.
  private static long deleteWhileWatched(ServerProcess server) throws Exception {
    ManagedChannel channel = server.newChannel();
    KEYS.load(channel);
    List<EventCounter> readers = new ArrayList<>();
    try (EventCounter stuck = EventCounter.stalled(server, KEYS)) {
      for (int i = 0; i < READERS; i++) {
        readers.add(EventCounter.since(server, KEYS, 0));
      }

      KVGrpc.newStub(channel)
          .deleteRange(
              DeleteRangeRequest.newBuilder()
                  .setKey(KEYS.from(0, 0).getKey())
                  .setRangeEnd(KEYS.from(0, 0).getRangeEnd())
                  .build(),
              new InFlightLimiter(1).next());
      long revision = readers.getFirst().allDeletedAt();

      for (EventCounter reader : readers) {
        assertThat(reader.allDeletedAt()).isEqualTo(revision);
      }
      assertThat(stuck.hasEvents()).isFalse();
      assertThat(server.isAlive()).isTrue();
      return revision;
    } finally {
      readers.forEach(EventCounter::close);
      channel.shutdownNow();
    }
  }
}
