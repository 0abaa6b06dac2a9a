package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.boot.Banner;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/// Instances of an application, as contexts in the test's JVM. Thread-safe.
final class Instances implements AutoCloseable {
  private final List<AnnotationConfigApplicationContext> contexts = new CopyOnWriteArrayList<>();

  AnnotationConfigApplicationContext start(
      String name, List<String> properties, Class<?>... beans) {
    return start(name, properties, Map.of(), beans);
  }

  /// @param variables environment variables, which take precedence over `properties`
  AnnotationConfigApplicationContext start(
      String name, List<String> properties, Map<String, Object> variables, Class<?>... beans) {
    var context = new AnnotationConfigApplicationContext();
    contexts.addFirst(context);
    TestPropertyValues.of("kvorum.instance-name=" + name, "kvorum.timeout=1m")
        .and(properties)
        .applyTo(context);
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new SystemEnvironmentPropertySource("test-systemEnvironment", variables));
    for (Class<?> bean : beans) {
      context.register(bean);
    }
    context.register(KvorumAutoConfiguration.class);
    context.refresh();
    return context;
  }

  /// An application that Spring Boot is starting, or has started.
  record Launch(ConfigurableApplicationContext context, CompletableFuture<?> startup) {
    ApplicationAvailability availability() {
      return context.getBean(ApplicationAvailability.class);
    }

    boolean isReady() {
      return availability().getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC;
    }

    void awaitReady() {
      eventually(startup::isDone);
      startup.join();
      assertThat(isReady()).isTrue();
    }
  }

  /// Runs Spring Boot's whole startup in the background, and returns once the beans exist.
  Launch launch(String name, List<String> properties) {
    var context = new AnnotationConfigApplicationContext();
    contexts.addFirst(context);
    var application =
        new SpringApplicationBuilder(
                ApplicationAvailabilityBean.class, KvorumAutoConfiguration.class)
            .contextFactory(_ -> context)
            .bannerMode(Banner.Mode.OFF)
            .registerShutdownHook(false)
            .properties("kvorum.instance-name=" + name, "kvorum.timeout=1m")
            .properties(properties.toArray(String[]::new));
    var startup = CompletableFuture.runAsync(application::run, Thread.ofPlatform().daemon()::start);
    eventually(() -> context.isRunning() || startup.isDone());
    return new Launch(context, startup);
  }

  static void eventually(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(2)).until(condition);
  }

  @Override
  public void close() {
    contexts.forEach(AnnotationConfigApplicationContext::close);
  }
}
