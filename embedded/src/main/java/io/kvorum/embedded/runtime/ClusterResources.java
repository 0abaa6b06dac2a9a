package io.kvorum.embedded.runtime;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Everything that a cluster must release, whether it is closed or fails to start. Not thread-safe.
final class ClusterResources {
  private static final Logger log = LoggerFactory.getLogger(ClusterResources.class);

  private final Deque<Closeable> resources = new ArrayDeque<>();

  @CanIgnoreReturnValue
  <T extends Closeable> T add(T resource) {
    resources.push(resource);
    return resource;
  }

  /// Closes the resources in reverse order. An I/O error is only logged, because a file that cannot
  /// be deleted should neither fail a test nor hide the reason why it failed. Idempotent.
  void close() {
    while (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } catch (IOException e) {
        log.atWarn().addKeyValue("error", e).log("failed to clean up after an embedded cluster");
      }
    }
  }
}
