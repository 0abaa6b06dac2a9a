package io.kvorum.e2e.bounds;

import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/// Samples a server's resident memory (`VmRSS`) every few milliseconds and tracks the peak.
final class ResidentMemory implements AutoCloseable {
  private static final long SAMPLE_MILLIS = 2;
  private static final long STABLE_TOLERANCE_BYTES = 1 << 20;
  private static final int STABLE_SAMPLES = 10;
  private static final int MAX_SAMPLES = 150;

  private final ServerProcess server;
  private final long startBytes;
  private final Thread sampler;
  private volatile long peakBytes;
  private volatile boolean stopped;

  private ResidentMemory(ServerProcess server, long startBytes) {
    this.server = server;
    this.startBytes = startBytes;
    this.peakBytes = startBytes;
    this.sampler = Thread.ofPlatform().name("resident-memory").daemon().unstarted(this::sample);
  }

  /// Waits for memory usage to stabilize, then starts sampling, so that leftover work such as file
  /// compactions does not skew the result.
  static ResidentMemory watch(ServerProcess server) throws IOException, InterruptedException {
    ResidentMemory memory = new ResidentMemory(server, settledBytes(server));
    memory.sampler.start();
    return memory;
  }

  private static long settledBytes(ServerProcess server) throws IOException, InterruptedException {
    long settled = server.residentBytes();
    int stableSamples = 0;
    for (int i = 0; i < MAX_SAMPLES && stableSamples < STABLE_SAMPLES; i++) {
      TimeUnit.MILLISECONDS.sleep(100);
      long now = server.residentBytes();
      if (Math.abs(now - settled) < STABLE_TOLERANCE_BYTES) {
        stableSamples++;
      } else {
        settled = now;
        stableSamples = 0;
      }
    }
    return settled;
  }

  private void sample() {
    try {
      while (!stopped) {
        peakBytes = Math.max(peakBytes, server.residentBytes());
        TimeUnit.MILLISECONDS.sleep(SAMPLE_MILLIS);
      }
    } catch (IOException | InterruptedException e) {
      // The server has exited; the test detects that separately.
    }
  }

  long startBytes() {
    return startBytes;
  }

  /// Returns the peak growth since the start.
  long growthBytes() {
    return peakBytes - startBytes;
  }

  @Override
  public void close() {
    stopped = true;
  }
}
