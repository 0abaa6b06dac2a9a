package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.CallListener;
import io.kvorum.client.ConnectionState;
import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestUser;
import io.kvorum.testcontainers.KvorumContainer;
import io.kvorum.testkit.KvorumTest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.boot.testcontainers.service.connection.ServiceConnectionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@KvorumTest
class KvorumAutoConfigurationIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final ApplicationContextRunner runner =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(KvorumAutoConfiguration.class))
          .withPropertyValues("kvorum.timeout=1m");

  @Test
  void endpoints_contextStartedAndClosed_clientWorksAndIsClosed(TestCluster kvorum) {
    AtomicReference<KvorumClient> client = new AtomicReference<>();

    runner
        .withPropertyValues("kvorum.endpoints=" + endpoint(kvorum))
        .run(context -> {
          client.set(context.getBean(KvorumClient.class));
          assertThat(context.getBean(KvorumClient.class).putIfAbsent("key", "value")).isTrue();
        });

    assertThat(client.get())
        .extracting(KvorumClient::connectionState)
        .isEqualTo(ConnectionState.CLOSED);
  }

  @Test
  void callListenerBean_put_isNotified(TestCluster kvorum) {
    List<String> methods = new CopyOnWriteArrayList<>();

    runner
        .withPropertyValues("kvorum.endpoints=" + endpoint(kvorum))
        .withBean(CallListener.class, () -> (method, latency, failure) -> methods.add(method))
        .run(context -> {
          context.getBean(KvorumClient.class).put("key", "value");
          await().atMost(TIMEOUT).until(() -> methods.contains("etcdserverpb.KV/Put"));
        });
  }

  @Test
  void namespace_put_prefixesTheKey(TestCluster kvorum) {
    runner
        .withPropertyValues("kvorum.endpoints=" + endpoint(kvorum), "kvorum.namespace=billing/")
        .run(context -> context.getBean(KvorumClient.class).put("key", "value"));

    try (KvorumClient client = KvorumClient.connect(kvorum.endpoints())) {
      assertThat(client.get("billing/key")).isPresent();
    }
  }

  @Test
  void endpointsAndMembers_contextStarted_usesOnlyTheEndpoints(TestCluster kvorum) {
    runner
        .withPropertyValues(
            "kvorum.endpoints=" + endpoint(kvorum),
            "kvorum.instance-name=a",
            "kvorum.embedded.members=a=localhost:1")
        .run(context -> {
          assertThat(context.getBeansOfType(InstanceMember.class)).isEmpty();
          assertThat(context.getBean(KvorumClient.class).putIfAbsent("key", "value")).isTrue();
        });
  }

  @Test
  void ownClientBean_contextStarted_isTheOnlyClient(TestCluster kvorum) {
    runner
        .withBean("own", KvorumClient.class, () -> KvorumClient.connect(kvorum.endpoints()))
        .run(context -> assertThat(context).getBeanNames(KvorumClient.class).containsOnly("own"));
  }

  @Test
  void usernameWithoutPassword_contextStarted_fails() {
    runner
        .withPropertyValues("kvorum.endpoints=localhost:1", "kvorum.username=alice")
        .run(context -> assertThat(context).getFailure().hasMessageContaining("kvorum.password"));
  }

  @Test
  void serviceConnection_productionProperties_connectsToTheContainer(TestCluster kvorum) {
    runner
        .withConfiguration(AutoConfigurations.of(ServiceConnectionAutoConfiguration.class))
        .withUserConfiguration(Containers.class)
        .withBean(WithoutDocker.class, () -> new WithoutDocker(endpoint(kvorum)))
        .withPropertyValues(
            "kvorum.instance-name=a",
            "kvorum.embedded.members=a=localhost:1",
            "kvorum.ssl-bundle=production",
            "kvorum.username=alice",
            "kvorum.password=secret")
        .run(context ->
            assertThat(context.getBean(KvorumClient.class).putIfAbsent("key", "value")).isTrue());
  }

  @Nested
  @KvorumTest(tls = true, rootPassword = "secret")
  class Secured {
    @Test
    void sslBundleAndCredentials_put_succeeds(TestCluster kvorum) {
      secured(kvorum, "kvorum.password=secret")
          .withPropertyValues("kvorum.endpoints=" + endpoint(kvorum).getAuthority())
          .run(context ->
              assertThat(context.getBean(KvorumClient.class).putIfAbsent("key", "value")).isTrue());
    }

    @Test
    void sslBundle_reloadedWithANewCa_connectsAgain(TestCluster kvorum) {
      secured(kvorum, "kvorum.password=secret")
          .withPropertyValues(
              "spring.ssl.bundle.pem.kvorum.reload-on-update=true",
              "spring.ssl.bundle.watch.file.quiet-period=100ms")
          .run(context -> {
            KvorumClient client = context.getBean(KvorumClient.class);
            client.put("key", "value");

            kvorum.rotateCa();

            assertThat(client.get("key")).isPresent();
          });
    }

    @Test
    void passwordFile_rewrittenByAnEditor_isReadAgain(TestCluster kvorum, @TempDir Path directory)
        throws IOException {
      Path file = Files.writeString(directory.resolve("password"), "first\n");
      TestUser user = kvorum.addUser("orders", "first");
      user.grant("");
      secured(kvorum, "kvorum.password-file=" + file)
          .withPropertyValues("kvorum.username=orders")
          .run(context -> {
            KvorumClient client = context.getBean(KvorumClient.class);
            client.put("key", "value");

            user.changePassword("second");
            Files.writeString(file, "\uFEFFsecond\r\n");

            assertThat(client.get("key")).isPresent();
          });
    }

    private ApplicationContextRunner secured(TestCluster kvorum, String password) {
      return runner
          .withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class))
          .withPropertyValues(
              "spring.ssl.bundle.pem.kvorum.truststore.certificate="
                  + kvorum.caCertificate().toUri(),
              "kvorum.endpoints=" + endpoint(kvorum),
              "kvorum.ssl-bundle=kvorum",
              "kvorum.username=root",
              password);
    }
  }

  private static URI endpoint(TestCluster kvorum) {
    return kvorum.endpoints().getFirst();
  }

  @Configuration(proxyBeanMethods = false)
  static class Containers {
    @Bean
    @ServiceConnection
    KvorumContainer kvorum() {
      return new KvorumContainer();
    }
  }

  /// Replaces the container with one that reports the endpoint of an embedded server.
  private record WithoutDocker(URI server) implements BeanPostProcessor {
    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
      if (!(bean instanceof KvorumContainer)) {
        return bean;
      }
      return new KvorumContainer() {
        @Override
        public void start() {}

        @Override
        public String endpoint() {
          return server.getAuthority();
        }
      };
    }
  }
}
