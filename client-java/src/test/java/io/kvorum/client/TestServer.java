package io.kvorum.client;

import io.kvorum.embedded.TestCluster;
import java.io.Closeable;
import java.net.URI;

/// A single-member cluster of Kvorum or etcd.
interface TestServer extends Closeable {
  URI endpoint();

  /// Starts an embedded member.
  ///
  /// @param quotaBytes 0 for the default
  static TestServer startKvorum(long quotaBytes) {
    TestCluster kvorum =
        quotaBytes == 0
            ? TestCluster.start()
            : TestCluster.builder().set("quota-backend-bytes", Long.toString(quotaBytes)).start();
    return new TestServer() {
      @Override
      public URI endpoint() {
        return kvorum.endpoints().get(0);
      }

      @Override
      public void close() {
        kvorum.close();
      }
    };
  }
}
