package io.kvorum.spring;

import io.kvorum.client.Cache;
import io.kvorum.client.ClientException;
import io.kvorum.client.ConnectionState;
import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.log.LogAccessor;
import org.springframework.util.ClassUtils;

/// Keeps the imported properties equal to the store, and refreshes the beans that use them
/// (decision 39). The thread `kvorum-config` applies one change at a time, and skips to the latest
/// if it falls behind. Thread-safe.
final class ConfigWatcher implements SmartLifecycle {
  private static final LogAccessor log = new LogAccessor(ConfigWatcher.class);

  /// How often the caches are looked at without an event. There is none for their first load if
  /// that is empty, and none for a key that came and went, although a read may have seen it.
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /// How long a shutdown waits for a refresh that is under way.
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private static final boolean HAS_SPRING_CLOUD =
      ClassUtils.isPresent(
          "org.springframework.cloud.context.environment.EnvironmentChangeEvent",
          ConfigWatcher.class.getClassLoader());

  private final KvorumClient client;
  private final List<ConfigImport> imports;
  private final ConfigurableApplicationContext context;
  private final ConfigurableEnvironment environment;
  private volatile @Nullable Worker worker;
  private volatile @Nullable String rejection;

  ConfigWatcher(
      KvorumClient client, List<ConfigImport> imports, ConfigurableApplicationContext context) {
    this.client = client;
    this.imports = imports;
    this.context = context;
    this.environment = context.getEnvironment();
  }

  /// Returns why the stored configuration is not in use, if it is invalid.
  Optional<String> rejection() {
    return Optional.ofNullable(rejection);
  }

  @Override
  public synchronized void start() {
    if (worker == null) {
      Worker started = new Worker();
      worker = started;
      started.thread.start();
    }
  }

  @Override
  public synchronized void stop() {
    Worker stopped = worker;
    worker = null;
    if (stopped != null) {
      stopped.stop();
    }
  }

  @Override
  public boolean isRunning() {
    return worker != null;
  }

  /// @param keys those of each import, all at one revision
  private void apply(List<List<KeyValue<String, String>>> keys, ConfigCheck check) {
    List<EnumerablePropertySource<?>> previous = new ArrayList<>();
    List<EnumerablePropertySource<?>> next = new ArrayList<>();
    Set<String> changed = new TreeSet<>();
    for (int i = 0; i < imports.size(); i++) {
      previous.add(imports.get(i).current(environment));
      next.add(ConfigParser.parse(imports.get(i), keys.get(i), environment));
      changed.addAll(differences(previous.get(i), next.get(i)));
    }
    if (changed.isEmpty()) {
      return;
    }
    check.verify(sources -> install(next, sources), changed);
    try {
      activate(next, changed);
    } catch (RuntimeException e) { // a bean's own code has refused the change
      activate(previous, changed);
      throw e;
    }
    log.info("the configuration has changed: " + changed);
  }

  private static List<String> differences(
      EnumerablePropertySource<?> a, EnumerablePropertySource<?> b) {
    return Stream.concat(Stream.of(a.getPropertyNames()), Stream.of(b.getPropertyNames()))
        .filter(name -> !Objects.equals(a.getProperty(name), b.getProperty(name)))
        .toList();
  }

  private void install(
      List<EnumerablePropertySource<?>> properties, MutablePropertySources sources) {
    for (int i = 0; i < imports.size(); i++) {
      imports.get(i).install(properties.get(i), sources);
    }
  }

  private void activate(List<EnumerablePropertySource<?>> properties, Set<String> changed) {
    install(properties, environment.getPropertySources());
    if (HAS_SPRING_CLOUD) {
      BeanRefresh.run(context, changed);
    }
  }

  /// One run, from a start to a stop.
  private final class Worker {
    private final Thread thread = new Thread(this::run, "kvorum-config");
    private final Semaphore changes =
        new Semaphore(1); // the store may have changed since the import
    private final List<Cache<String, String>> caches = new ArrayList<>();

    Worker() {
      thread.setDaemon(true);
      for (ConfigImport source : imports) {
        Cache<String, String> cache = client.cachePrefix(source.prefix(environment));
        cache.subscribe(event -> changes.release());
        caches.add(cache);
      }
    }

    private void run() {
      ConfigCheck check = new ConfigCheck(context);
      List<List<KeyValue<String, String>>> seen = List.of();
      boolean hasWarned = false;
      while (awaitChange()) {
        try {
          List<Cache.Contents<String, String>> contents =
              caches.stream().map(Cache::contents).toList();
          if (!contents.stream().map(Cache.Contents::keyValues).toList().equals(seen)) {
            seen = atOneRevision(contents);
            applyOrReject(seen, check);
          }
          hasWarned = false;
        } catch (ClientException e) {
          if (!hasWarned && worker == this) {
            log.warn("cannot read the configuration; retrying: " + e.getMessage());
          }
          hasWarned = true;
        }
      }
    }

    private boolean awaitChange() {
      try {
        var unused = changes.tryAcquire(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        // Only a bean's code can have done that, and only a stop ends this thread.
      }
      changes.drainPermits();
      return worker == this && client.connectionState() != ConnectionState.CLOSED;
    }

    /// The events of one transaction reach each cache separately, so those that are behind are read
    /// from the store.
    private List<List<KeyValue<String, String>>> atOneRevision(
        List<Cache.Contents<String, String>> contents) {
      long latest = contents.stream().mapToLong(Cache.Contents::revision).max().orElseThrow();
      List<List<KeyValue<String, String>>> keys = new ArrayList<>();
      for (int i = 0; i < imports.size(); i++) {
        keys.add(
            contents.get(i).revision() == latest
                ? contents.get(i).keyValues()
                : client.atRevision(latest).scanPrefix(imports.get(i).prefix(environment)).stream()
                    .toList());
      }
      return keys;
    }

    private void applyOrReject(List<List<KeyValue<String, String>>> keys, ConfigCheck check) {
      try {
        apply(keys, check);
        rejection = null;
      } catch (RuntimeException e) {
        Throwable cause = NestedExceptionUtils.getRootCause(e);
        String reason = e.getMessage() + (cause == null ? "" : ": " + cause.getMessage());
        rejection = reason;
        log.error(e, "the stored configuration is invalid, so the previous one stays: " + reason);
      }
    }

    void stop() {
      caches.forEach(Cache::close);
      changes.release();
      try {
        thread.join(STOP_TIMEOUT.toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
