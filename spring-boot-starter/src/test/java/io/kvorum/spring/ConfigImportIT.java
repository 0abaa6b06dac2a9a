package io.kvorum.spring;

import static io.kvorum.spring.Instances.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.Bytes;
import io.kvorum.client.Codec;
import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.util.Assert;

@KvorumTest
class ConfigImportIT {
  private final TestCluster kvorum;
  @AutoClose private final KvorumClient client;
  private final List<ConfigurableApplicationContext> contexts = new ArrayList<>();

  ConfigImportIT(TestCluster kvorum) {
    this.kvorum = kvorum;
    this.client = KvorumClient.builder(kvorum.endpoints()).timeout(Duration.ofMinutes(1)).build();
  }

  @AfterEach
  void stop() {
    contexts.forEach(ConfigurableApplicationContext::close);
  }

  private ConfigurableApplicationContext start(String... properties) {
    var context =
        new SpringApplicationBuilder(Application.class)
            .bannerMode(Banner.Mode.OFF)
            .registerShutdownHook(false)
            .properties(
                "spring.application.name=orders",
                "spring.config.import=kvorum:",
                "kvorum.timeout=1m",
                "kvorum.endpoints=" + kvorum.endpoints().getFirst())
            .properties(properties)
            .run();
    contexts.add(context);
    return context;
  }

  private void putTogether(String firstKey, String secondKey, String value) {
    client.newBatch().then(branch -> branch.put(firstKey, value).put(secondKey, value)).commit();
  }

  @Test
  void keysAndDocuments_withProfiles_overrideInOrder() {
    client.put(
        "config/orders/application.yaml",
        """
        \uFEFFa: document
        b: document
        c: document
        limits: {hosts: [x, y, z], maxSize: 1}
        ---
        spring.config.activate.on-profile: other
        a: inactive
        ---
        spring.config.activate.on-profile: [other, prod]
        e: active
        """
            .replace("\n", "\r\n"));
    client.put("config/orders/b", "key\n");
    client.put("config/orders/c", "key");
    client.put("config/orders/prod/application.yml", "c: profile\nlimits.hosts: [p]");
    client.put("config/orders/prod/limits.max-size", "2");
    client.put("config/orders/other/a", "inactive");
    client.put("config/orders-v2/a", "another application");

    var context = start("spring.profiles.active=prod");

    assertThat(Stream.of("a", "b", "c", "e").map(context.getEnvironment()::getProperty))
        .containsExactly("document", "key", "profile", "active");
    assertThat(context.getBean(Limits.class).getHosts()).containsExactly("p");
    assertThat(context.getBean(Limits.class).getMaxSize()).isEqualTo(2);
  }

  @Test
  void endpointsInTheFileOfAProfile_import_usesThem(@TempDir Path directory) throws IOException {
    client.put("config/orders/a", "stored");
    Files.writeString(
        directory.resolve("application.properties"),
        "spring.config.import=kvorum:config/orders\nkvorum.endpoints=localhost:1\na=file");
    Files.writeString(
        directory.resolve("application-prod.properties"),
        "kvorum.endpoints=" + kvorum.endpoints().getFirst());

    var context =
        start(
            "spring.config.import=",
            "spring.config.location=" + directory.toUri(),
            "spring.profiles.active=prod");

    assertThat(context.getEnvironment().getProperty("a")).isEqualTo("stored");
  }

  @Test
  void key_putAndDeleted_refreshesBothKindsOfBeans() {
    var context = start();
    Limits limits = context.getBean(Limits.class);
    Pair pair = context.getBean(Pair.class);

    putTogether("config/orders/limits.max-size", "config/orders/left", "7");
    eventually(() -> limits.getMaxSize() == 7 && pair.values().equals(List.of(7, 0)));

    client.deletePrefix("config/");
    eventually(() -> limits.getMaxSize() == 0 && pair.values().equals(List.of(0, 0)));
  }

  @Test
  void propertyThatRefersToAKey_keyChanges_isBoundAgain() {
    Limits limits = start("limits.max-size=${size:1}").getBean(Limits.class);

    client.put("config/orders/size", "2");

    eventually(() -> limits.getMaxSize() == 2);
  }

  @Test
  void transactions_acrossTwoImports_areNeverSeenInPart() throws Exception {
    Pair pair = start("spring.config.import=kvorum:config/shared/,kvorum:").getBean(Pair.class);
    int last = 100;
    FutureTask<Integer> writer =
        new FutureTask<>(() -> {
          for (int i = 1; i <= last; i++) {
            putTogether("config/shared/left", "config/orders/right", "" + i);
          }
          return last;
        });
    Thread.ofPlatform().start(writer);

    for (List<Integer> seen = pair.values(); seen.getFirst() < last; seen = pair.values()) {
      assertThat(seen.getLast()).isEqualTo(seen.getFirst());
      LockSupport.parkNanos(100_000);
    }
    assertThat(pair.values()).containsOnly(writer.get());
  }

  @ParameterizedTest
  @CsvSource({
    "limits.max-size, many, limits.max-size",
    "left, many, For input string",
    "logging.level.orders, LOUD, logging.level.orders",
    "application.properties, a=b, store it as application.yaml",
    "application.yaml, 'a: [', config/orders/application.yaml is not valid YAML"
  })
  void badValue_withAGoodOne_isReportedAndNeitherIsSeen(String key, String value, String reported) {
    var context = start();
    ConfigWatcher watcher = context.getBean(ConfigWatcher.class);

    client
        .newBatch()
        .then(branch -> branch.put("config/orders/" + key, value).put("config/orders/right", "5"))
        .commit();
    eventually(() -> watcher.rejection().isPresent());
    context.getBean(ContextRefresher.class).refresh();

    assertThat(watcher.rejection()).get().asString().contains(reported);
    assertThat(context.getBean(Changes.class).names).isEmpty();
    assertThat(context.getBean(Pair.class).values()).containsExactly(0, 0);

    client.delete("config/orders/" + key);
    eventually(() -> watcher.rejection().isEmpty());
    assertThat(context.getBean(Pair.class).values()).containsExactly(0, 5);
  }

  @Test
  void valueThatABeanRefuses_put_isRolledBack() {
    client.put("config/orders/left", "1");
    var context = start();

    putTogether("config/orders/left", "config/orders/limits.max-size", "-1");

    eventually(() -> context.getBean(ConfigWatcher.class).rejection().isPresent());
    assertThat(context.getBean(Pair.class).values()).containsExactly(1, 0);
    assertThat(context.getBean(Limits.class).getMaxSize()).isZero();
  }

  @Test
  void valueThatIsNotUtf8_start_failsWithItsKey() {
    client
        .withCodec(Codec.bytes())
        .put("config/orders/a", Bytes.copyOf("a".getBytes(StandardCharsets.UTF_16)));

    assertThatThrownBy(this::start).hasMessageContaining("config/orders/a is not UTF-8");
  }

  @Test
  void storeIsDown_start_failsUnlessOptionalAndThenCatchesUp() {
    client.put("config/orders/left", "3");
    kvorum.members().getFirst().stop();

    assertThatThrownBy(() -> start("kvorum.timeout=300ms"))
        .hasMessageContaining("cannot import config/orders/");
    Pair pair =
        start("kvorum.timeout=1s", "spring.config.import=optional:kvorum:").getBean(Pair.class);
    assertThat(pair.values()).containsExactly(0, 0);

    kvorum.members().getFirst().restart();
    eventually(() -> pair.values().equals(List.of(3, 0)));
  }

  @Test
  void addressAsTheLocation_start_failsWithTheRemedy() {
    assertThatThrownBy(() -> start("spring.config.import=kvorum:localhost:2379"))
        .hasMessageContaining("belong in kvorum.endpoints");
  }

  @ImportAutoConfiguration({
    KvorumAutoConfiguration.class,
    RefreshAutoConfiguration.class,
    ConfigurationPropertiesRebinderAutoConfiguration.class
  })
  @EnableConfigurationProperties(Limits.class)
  @Import({Pair.class, Changes.class})
  static class Application {}

  @ConfigurationProperties("limits")
  public static class Limits {
    private volatile int maxSize;
    private volatile List<String> hosts = List.of();

    public int getMaxSize() {
      return maxSize;
    }

    public void setMaxSize(int maxSize) {
      this.maxSize = maxSize;
    }

    public List<String> getHosts() {
      return hosts;
    }

    public void setHosts(List<String> hosts) {
      this.hosts = hosts;
    }
  }

  @RefreshScope
  static class Pair {
    private final List<Integer> values;

    Pair(@Value("${left:0}") int left, @Value("${right:0}") int right) {
      Assert.isTrue(left >= 0, "left must not be negative");
      values = List.of(left, right);
    }

    List<Integer> values() {
      return values;
    }
  }

  static class Changes {
    final Set<String> names = ConcurrentHashMap.newKeySet();

    @EventListener
    void onChange(EnvironmentChangeEvent event) {
      event.getKeys().stream().filter(name -> name.equals("right")).forEach(names::add);
    }
  }
}
