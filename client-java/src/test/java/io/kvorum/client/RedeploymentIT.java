package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.lang.ref.WeakReference;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/// A web container closes an application's class loader as soon as the application has stopped, and
/// keeps the threads that ran its requests.
@Tag("full")
class RedeploymentIT {
  @ContractTest
  void applicationClosedItsClient_undeployed_leavesNothing(
      TestNamespace namespace, @TempDir Path directory) throws Exception {
    // The JDK's caches refer to classes softly.
    ChildJvm.run(getClass(), "-XX:SoftRefLRUPolicyMSPerMB=0", namespace, directory);
  }

  public static void main(String[] args) throws Exception {
    WeakReference<ClassLoader> loader = deployAndUndeploy(URI.create(args[0]), args[1]);

    await()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> {
          System.gc();
          return loader.refersTo(null);
        });
  }

  private static WeakReference<ClassLoader> deployAndUndeploy(URI endpoint, String prefix)
      throws Exception {
    URL[] classPath = {
      Path.of(System.getenv("SHADED_JAR")).toUri().toURL(),
      Application.class.getProtectionDomain().getCodeSource().getLocation()
    };
    ClassLoader container = Thread.currentThread().getContextClassLoader();
    try (URLClassLoader loader =
        new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
      Thread.currentThread().setContextClassLoader(loader);
      try {
        loader
            .loadClass(Application.class.getName())
            .getMethod("run", URI.class, String.class)
            .invoke(null, endpoint, prefix);
      } finally {
        Thread.currentThread().setContextClassLoader(container);
      }
      assertThat(Thread.getAllStackTraces().keySet())
          .filteredOn(thread -> loader.equals(thread.getContextClassLoader()))
          .isEmpty();
      return new WeakReference<>(loader);
    }
  }

  public static final class Application {
    private Application() {}

    public static void run(URI endpoint, String prefix) {
      try (KvorumClient client =
          KvorumClient.builder(List.of(endpoint))
              .namespace(prefix)
              .timeout(Duration.ofMinutes(1))
              .build()) {
        Permit permit = client.tryLock("lock", Duration.ZERO).orElseThrow();
        client.fencedBy(permit).put("k", "v");
        client.async().put("k", "w").join();
        client.campaign("election", "");
        client.register("service", "address", Duration.ofMinutes(1));
        client.cacheKey("k").awaitSynced(Duration.ofMinutes(1));
      }
    }
  }
}
