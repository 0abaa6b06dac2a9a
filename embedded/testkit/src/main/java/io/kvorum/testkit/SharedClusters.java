package io.kvorum.testkit;

import io.kvorum.embedded.EmbeddedException;
import io.kvorum.embedded.TestCluster;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;

/// The clusters of one test run, one for each combination of settings. Not thread-safe.
final class SharedClusters implements StoredResource {
  private final Map<Settings, TestCluster> clusters = new HashMap<>();

  TestCluster getOrStart(KvorumTest annotation) {
    return clusters.computeIfAbsent(
        Settings.of(annotation), settings -> settings.builder().start());
  }

  Optional<TestCluster> find(KvorumTest annotation) {
    return Optional.ofNullable(clusters.get(Settings.of(annotation)));
  }

  /// Resets the cluster, if it has been started. If that fails, the cluster is discarded, so that
  /// only the test that broke it fails.
  void reset(KvorumTest annotation) {
    Settings settings = Settings.of(annotation);
    TestCluster kvorum = clusters.get(settings);
    if (kvorum == null) {
      return;
    }
    // A test may leave its thread interrupted. JUnit clears the flag too, but only later.
    Thread.interrupted();
    try {
      kvorum.reset();
    } catch (RuntimeException e) {
      clusters.remove(settings);
      kvorum.close();
      throw new EmbeddedException("cannot reset the shared cluster: " + e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    clusters.values().forEach(TestCluster::close);
  }

  private record Settings(
      int members, boolean tls, boolean clientCertificates, String rootPassword) {
    static Settings of(KvorumTest annotation) {
      return new Settings(
          annotation.members(),
          annotation.tls(),
          annotation.clientCertificates(),
          annotation.rootPassword());
    }

    TestCluster.Builder builder() {
      TestCluster.Builder builder = TestCluster.builder();
      try {
        builder.members(members);
        if (tls) {
          builder.tls();
        }
        if (clientCertificates) {
          builder.clientCertificates();
        }
        if (!rootPassword.isEmpty()) {
          builder.rootPassword(rootPassword);
        }
        return builder;
      } catch (IllegalArgumentException e) {
        throw new ExtensionConfigurationException("invalid @KvorumTest: " + e.getMessage(), e);
      }
    }
  }
}
