package io.kvorum.cli.server;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.cli.logging.LogSetup;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.common.Threads;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.StartupException;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/// Has the JVM load and compile the request path, by sending requests to a scratch server (decision
/// 65). That server shares no data, ports, metrics or log output with the member. It listens only
/// on Unix sockets in its own directory.
final class WarmUp {
  /// Enough for the first compiler to reach every method on the path.
  private static final int UPDATES = 600;

  /// The smallest memory budget that a server accepts.
  private static final String BUDGET_BYTES = Long.toString(16 << 20);

  private static final long MIN_FREE_HEAP_BYTES = 64L << 20;

  private WarmUp() {}

  /// Runs the warm-up in `directory`, which it creates and deletes. An interrupt ends it early.
  /// Does nothing if the heap is tight, or if the platform has no Unix socket listeners.
  ///
  /// @throws IllegalStateException if it fails
  static void run(Path directory) {
    Runtime jvm = Runtime.getRuntime();
    long freeHeapBytes = jvm.maxMemory() - jvm.totalMemory() + jvm.freeMemory();
    if (!Epoll.isAvailable() || freeHeapBytes < MIN_FREE_HEAP_BYTES) {
      return;
    }
    FutureTask<Boolean> task = new FutureTask<>(() -> exercise(directory));
    Thread thread =
        Thread.ofPlatform()
            .group(Threads.newGroup(LogSetup.SILENT_THREAD_PREFIX))
            .name(LogSetup.SILENT_THREAD_PREFIX)
            .daemon()
            .start(task);
    try {
      var _ = task.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      thread.interrupt();
      Threads.joinUninterruptibly(thread);
      Thread.currentThread().interrupt();
    }
  }

  private static boolean exercise(Path directory) throws IOException, StartupException {
    PrivateFiles.createDirectories(directory);
    String clientUrl = "unix://" + directory.toAbsolutePath().resolve("c");
    try (KvorumServer _ = startServer(directory, clientUrl)) {
      ManagedChannel channel =
          Grpc.newChannelBuilder(clientUrl, InsecureChannelCredentials.create())
              .directExecutor()
              .build();
      try {
        SyntheticController controller = new SyntheticController(channel, "registry/");
        controller.watch();
        for (int i = 0; i < UPDATES; i++) {
          controller.step();
        }
      } finally {
        var _ = Thread.interrupted(); // it would cut the cleanup short
        channel.shutdownNow();
      }
    } finally {
      FileOperations.deleteTree(directory);
    }
    return true;
  }

  private static KvorumServer startServer(Path directory, String clientUrl)
      throws StartupException {

    return KvorumServer.builder()
        .dataDir(directory.resolve("data"))
        .set("listen-client-urls", clientUrl)
        .set("listen-peer-urls", "unix://" + directory.toAbsolutePath().resolve("p"))
        .set("unsafe-no-fsync", "true")
        .set("kvorum-storage-memory-bytes", BUDGET_BYTES)
        .set("kvorum-read-memory-bytes", BUDGET_BYTES)
        .set("kvorum-network-memory-bytes", BUDGET_BYTES)
        .start();
  }
}
