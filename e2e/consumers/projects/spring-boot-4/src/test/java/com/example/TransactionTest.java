package com.example;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.embedded.TestCluster;
import io.kvorum.spring.KvorumAutoConfiguration;
import io.kvorum.spring.LeaderElection;
import io.kvorum.spring.LeaderOnly;
import io.kvorum.testkit.KvorumTest;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.logging.LogManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/// Ends a leader's term between a debit and its credit. Runs on both versions of Spring Boot.
@KvorumTest(endpointsProperty = "kvorum.endpoints")
class TransactionTest {
  private final EmbeddedDatabase database =
      new EmbeddedDatabaseBuilder()
          .setType(EmbeddedDatabaseType.H2)
          .generateUniqueName(true)
          .build();
  private final JdbcTemplate jdbc = new JdbcTemplate(database);
  private final TestCluster kvorum;
  private ConfigurableApplicationContext context;
  private Jobs jobs;
  private Step job;

  TransactionTest(TestCluster kvorum) {
    this.kvorum = kvorum;
  }

  @BeforeEach
  void startLeader() {
    jdbc.execute("create table ledger (amount int)");
    context =
        new SpringApplicationBuilder(Transactions.class)
            .properties("kvorum.election=jobs", "kvorum.shutdown-timeout=0s", "kvorum.timeout=1m")
            .initializers((GenericApplicationContext beans) -> {
              beans.registerBean(
                  JdbcTransactionManager.class, () -> new JdbcTransactionManager(database));
              beans.registerBean(Jobs.class, () -> new Jobs(() -> job.run()));
            })
            .run();
    jobs = context.getBean(Jobs.class);
    await().forever().until(context.getBean(LeaderElection.class)::isLeader);
  }

  @AfterEach
  void stop() {
    context.close();
    database.shutdown();
  }

  @Test
  void transactionalJob_termLasts_commits() throws InterruptedException {
    job = () -> transfer(() -> {});

    jobs.onLeaderInTransaction();

    assertEquals(List.of(-17, 17), ledger());
  }

  @Test
  void transactionalJob_termLost_rollsBack() throws InterruptedException {
    job = () -> transfer(this::loseTerm);

    jobs.onLeaderInTransaction();

    assertEquals(List.of(), ledger());
  }

  @Test
  void jobThatReturnsWhenInterrupted_termLost_rollsBack() throws InterruptedException {
    job = () -> assertThrows(InterruptedException.class, () -> transfer(this::loseTerm));

    jobs.onLeaderInTransaction();

    assertEquals(List.of(), ledger());
  }

  @Test
  void transactionWithinTheJob_termLost_rollsBack() throws InterruptedException {
    job = () -> jobs.inTransaction(() -> transfer(this::loseTerm));

    jobs.onLeader();

    assertEquals(List.of(), ledger());
  }

  @Test
  void transactionAroundTheJob_termLost_rollsBack() {
    job = () -> transfer(this::loseTerm);

    assertThrows(IllegalStateException.class, () -> jobs.inTransaction(jobs::onLeader));

    assertEquals(List.of(), ledger());
  }

  @Test
  void transactionalJob_applicationStops_rollsBackAndLogsIt() throws InterruptedException {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    ((Logger) LoggerFactory.getLogger(LeaderElection.class)).addAppender(log);
    LogManager.getLogManager().reset(); // as the JDK does as soon as the JVM starts to exit
    job = () -> transfer(() -> awaitInterruptBy(context::close));

    jobs.onLeaderInTransaction();
    context.close();

    assertEquals(List.of(), ledger());
    assertTrue(
        List.copyOf(log.list).toString().matches(".*WARN.*onLeaderInTransaction.*rolled back.*"));
  }

  private void transfer(Step midway) throws InterruptedException {
    jdbc.update("insert into ledger values (-17)");
    midway.run();
    jdbc.update("insert into ledger values (17)");
  }

  private void loseTerm() throws InterruptedException {
    long lease = context.getBean(LeaderElection.class).permit().leaseId().orElseThrow();
    awaitInterruptBy(() -> kvorum.expireLease(lease));
  }

  private static void awaitInterruptBy(Runnable cause) throws InterruptedException {
    new Thread(cause).start();
    new CountDownLatch(1).await();
  }

  private List<Integer> ledger() {
    return jdbc.queryForList("select amount from ledger order by amount", Integer.class);
  }

  interface Step {
    void run() throws InterruptedException;
  }

  @EnableTransactionManagement
  @ImportAutoConfiguration(KvorumAutoConfiguration.class)
  static class Transactions {}

  static class Jobs {
    private final Step job;

    Jobs(Step job) {
      this.job = job;
    }

    @LeaderOnly
    @Transactional
    void onLeaderInTransaction() throws InterruptedException {
      job.run();
    }

    @LeaderOnly
    void onLeader() throws InterruptedException {
      job.run();
    }

    @Transactional
    void inTransaction(Step step) throws InterruptedException {
      step.run();
    }
  }
}
