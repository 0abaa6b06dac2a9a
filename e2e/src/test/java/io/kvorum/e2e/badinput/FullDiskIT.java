package io.kvorum.e2e.badinput;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.Tmpfs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests a disk that is full at startup or fills up under writes. The member must report the error
/// and exit. Once space is available, every acknowledged write must be present.
///
/// The member keeps no reserve, or it would reject the writes before they fail.
@Tag("slow")
class FullDiskIT {
  private static final int EXIT_STARTUP_FAILURE = 1;
  private static final int EXIT_STORAGE_FAILURE = 74;
  private static final int VALUE_BYTES = 100_000;
  private static final int AMPLE_MIB = 600;

  @TempDir private Path directory;

  @BeforeEach
  void check() throws Exception {
    assumeTrue(
        Tmpfs.isAvailable(directory),
        "needs to mount a tmpfs: run as root with the capability SYS_ADMIN");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10})
  @Tag("full")
  void newDirectory_diskFull_exitsAndStartsOnceSpaceIsFreed(int mebibytes) throws Exception {
    try (Tmpfs disk = Tmpfs.mount(directory.resolve("disk"), mebibytes)) {
      int written = writeUntilExit(disk, 0);
      disk.resize(AMPLE_MIB);
      verify(disk, written);
    }
  }

  @Test
  @Tag("full")
  void existingDirectory_diskFull_exitsAndKeepsData() throws Exception {
    try (Tmpfs disk = Tmpfs.mount(directory.resolve("disk"), 300)) {
      int written;
      try (ServerProcess server = start(disk);
          TestClient client = TestClient.of(server)) {
        for (written = 0; written < 50; written++) {
          long _ = client.put("key/" + written, value(written));
        }
        int _ = server.terminate();
      }
      disk.fill();

      written = writeUntilExit(disk, written);

      disk.freeSpace();
      verify(disk, written);
    }
  }

  @Test
  void runningServer_diskFillsUp_stopsAndKeepsAcknowledgedWrites() throws Exception {
    try (Tmpfs disk = Tmpfs.mount(directory.resolve("disk"), 300)) {
      int written = 0;
      try (ServerProcess server = start(disk);
          TestClient client = TestClient.of(server)) {
        for (; written < 20; written++) {
          long _ = client.put("key/" + written, value(written));
        }
        disk.fill();
        written = writeUntilStorageFails(server, client, written);
      }
      disk.freeSpace();
      verify(disk, written);
    }
  }

  /// Starts a server on a full disk. It must report the error and exit, either immediately or after
  /// a few writes, since it can reuse some free pages first.
  private int writeUntilExit(Tmpfs disk, int from) throws Exception {
    try (ServerProcess server = start(disk);
        TestClient client = TestClient.of(server)) {
      return writeUntilStorageFails(server, client, from);
    } catch (IOException rejection) {
      assertThat(rejection)
          .hasMessageStartingWith("server exited with status " + EXIT_STARTUP_FAILURE + ":")
          .hasMessageContaining("No space left on device")
          .hasMessageNotContaining("Exception in thread");
      return from;
    } finally {
      Files.delete(directory.resolve("server.log"));
    }
  }

  private static int writeUntilStorageFails(ServerProcess server, TestClient client, int from)
      throws Exception {
    int written = writeUntilRejected(client, from);
    assertThat(server.awaitExit(Duration.ofMinutes(2))).isEqualTo(EXIT_STORAGE_FAILURE);
    assertThat(Files.readString(server.logFile()))
        .contains("storage failure; stopping member")
        .contains("No space left on device");
    return written;
  }

  private static int writeUntilRejected(TestClient client, int from) {
    int written = from;
    try {
      for (; written < 10_000; written++) {
        long _ = client.put("key/" + written, value(written));
      }
    } catch (StatusRuntimeException e) {
      return written;
    }
    throw new AssertionError("nothing was refused on a full disk");
  }

  /// Verifies that every acknowledged write is present and that the server accepts new ones.
  private void verify(Tmpfs disk, int written) throws IOException {
    try (ServerProcess server = start(disk);
        TestClient client = TestClient.of(server)) {
      for (int number = 0; number < written; number++) {
        ByteString expected = value(number);
        assertThat(client.get("key/" + number).getKvsList())
            .as("key/%d of %d", number, written)
            .hasSize(1)
            .allSatisfy(pair -> assertThat(pair.getValue()).isEqualTo(expected));
      }
      assertThat(client.put("more", "room")).isPositive();
    }
  }

  private static ByteString value(int number) {
    byte[] bytes = new byte[VALUE_BYTES];
    new SplittableRandom(number).nextBytes(bytes); // zeros would take no space in blob files
    return ByteString.copyFrom(bytes);
  }

  private ServerProcess start(Tmpfs disk) throws IOException {
    return ServerProcess.kvorum(
        directory, "--data-dir=" + disk.root().resolve("data"), "--reserve-disk-space=false");
  }
}
