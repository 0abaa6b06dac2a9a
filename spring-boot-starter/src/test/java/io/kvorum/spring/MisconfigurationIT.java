package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.spring.inherited.BaseJob;
import jakarta.annotation.PostConstruct;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.EmptyTargetSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.messaging.handler.annotation.MessageMapping;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.transaction.PlatformTransactionManager;

/// Starts applications that would otherwise run, and silently do the wrong thing.
@Tag("slow")
class MisconfigurationIT {
  private static final List<String> CANDIDATE =
      List.of("kvorum.endpoints=localhost:1", "kvorum.election=scheduler", "kvorum.timeout=1s");

  @AutoClose private final Instances instances = new Instances();

  @ParameterizedTest
  @CsvSource({
    "kvorum.embedded.member=a, [kvorum.embedded.member] were left unbound",
    "kvorum.embedded.ssl.certificate=a.pem, [kvorum.embedded.ssl.certificate] were left unbound",
    "kvorum.name-spaces=billing/, [kvorum.name-spaces] were left unbound",
    "kvorum.endpoints=a=localhost:1, kvorum.endpoints takes no names",
    "quorum.endpoints=n1, set kvorum.endpoints or kvorum.embedded.members"
  })
  void misspelledProperty_started_fails(String property, String message) {
    assertThatThrownBy(() -> instances.start("a", List.of(property)))
        .hasStackTraceContaining(message);
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        Inherited.class,
        Constructed.class,
        Initialized.class,
        InitMethod.class,
        Closed.class,
        AnnotatedListener.class,
        Listener.class,
        Configurer.class
      })
  void leaderOnlyMethodThatCannotWork_started_failsBeforeItRuns(Class<?> bean) {
    assertThatThrownBy(() -> instances.start("a", CANDIDATE, bean))
        .hasStackTraceContaining("a @LeaderOnly method must");
  }

  @Test
  void transactionManagerWithoutListeners_started_fails() {
    assertThatThrownBy(() -> instances.start("a", CANDIDATE, CustomTransactions.class))
        .hasStackTraceContaining("ConfigurableTransactionManager");
  }

  static class Inherited extends BaseJob {}

  static class Constructed {
    @PostConstruct
    @LeaderOnly
    void migrate() {
      throw new AssertionError("ran on a follower");
    }
  }

  static class Initialized implements InitializingBean {
    @Override
    @LeaderOnly
    public void afterPropertiesSet() {}
  }

  static class InitMethod {
    @Bean(initMethod = "run")
    BaseJob job() {
      return new BaseJob();
    }
  }

  static class Closed implements AutoCloseable {
    @Override
    @LeaderOnly
    public void close() {}
  }

  static class AnnotatedListener {
    @MessageMapping
    @LeaderOnly
    void onMessage() {}
  }

  static class Listener implements Consumer<String> {
    @Override
    @LeaderOnly
    public void accept(String message) {}
  }

  static class Configurer implements SchedulingConfigurer {
    @Override
    public void configureTasks(ScheduledTaskRegistrar registrar) {
      registrar.addCronTask(this::job, "0 * * * * *");
    }

    @LeaderOnly
    void job() {}
  }

  static class CustomTransactions {
    @Bean
    PlatformTransactionManager transactionManager() {
      return ProxyFactory.getProxy(PlatformTransactionManager.class, EmptyTargetSource.INSTANCE);
    }
  }
}
