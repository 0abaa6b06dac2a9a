package io.kvorum.spring;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/// Withdraws an application from its election while no test class is using it.
///
/// Spring's test framework caches an application context for each combination of properties, and
/// before Spring Boot 4, it leaves them all running. They share one cluster, so the context of a
/// class that has finished would compete with that of the current class, whose [LeaderOnly] methods
/// might then never run.
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(TestExecutionListener.class)
final class CachedContextConfiguration {
  @Bean
  TestClasses kvorumTestClasses(Optional<LeaderElection> election) {
    return new TestClasses(election);
  }

  /// The test classes that are using this context. There can be several, if they are nested or run
  /// in parallel. Thread-safe.
  static final class TestClasses {
    private final Optional<LeaderElection> election;
    private final Set<Class<?>> running = new HashSet<>();

    TestClasses(Optional<LeaderElection> election) {
      this.election = election;
    }

    synchronized void add(Class<?> testClass) {
      if (running.isEmpty()) {
        election.ifPresent(LeaderElection::start);
      }
      running.add(testClass);
    }

    synchronized void remove(Class<?> testClass) {
      running.remove(testClass);
      if (running.isEmpty()) {
        election.ifPresent(LeaderElection::stop);
      }
    }
  }

  /// The test framework finds this class in `spring.factories`, and calls it for every test. It has
  /// no order, so it runs after the listener that loads the context.
  static final class Listener implements TestExecutionListener {
    @Override
    public void prepareTestInstance(TestContext test) {
      ifPresent(test, classes -> classes.add(test.getTestClass()));
    }

    @Override
    public void afterTestClass(TestContext test) {
      ifPresent(test, classes -> classes.remove(test.getTestClass()));
    }

    private static void ifPresent(TestContext test, Consumer<TestClasses> action) {
      if (test.hasApplicationContext()) {
        test.getApplicationContext().getBeanProvider(TestClasses.class).ifUnique(action);
      }
    }
  }
}
