package io.kvorum.spring;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/// Instances of an application, as contexts in the test's JVM. Thread-safe.
final class Instances implements AutoCloseable {
  private final List<AnnotationConfigApplicationContext> contexts = new CopyOnWriteArrayList<>();

  AnnotationConfigApplicationContext start(
      String name, List<String> properties, Class<?>... beans) {
    var context = new AnnotationConfigApplicationContext();
    contexts.addFirst(context);
    TestPropertyValues.of("kvorum.instance-name=" + name, "kvorum.timeout=1m")
        .and(properties)
        .applyTo(context);
    for (Class<?> bean : beans) {
      context.register(bean);
    }
    context.register(KvorumAutoConfiguration.class);
    context.refresh();
    return context;
  }

  static void eventually(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(2)).until(condition);
  }

  @Override
  public void close() {
    contexts.forEach(AnnotationConfigApplicationContext::close);
  }
}
