package io.kvorum.benchmarks.probe;

import org.apache.curator.test.TestingServer;

/// Measures Curator's in-process ZooKeeper server, with its default settings.
public final class CuratorProbe {
  private CuratorProbe() {}

  public static void main(String[] args) throws Exception {
    Stopwatch.measureStarts(TestingServer::new);
  }
}
