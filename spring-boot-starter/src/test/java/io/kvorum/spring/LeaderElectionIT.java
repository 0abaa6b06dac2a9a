package io.kvorum.spring;

import static io.kvorum.spring.Instances.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.KvorumClient;
import io.kvorum.client.Leadership;
import io.kvorum.client.Permit;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.event.AbstractLeaderEvent;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

@KvorumTest
class LeaderElectionIT {
  private final Instances instances = new Instances();
  private final List<LogRecord> warnings = new CopyOnWriteArrayList<>();
  private final Handler warningCollector =
      new Handler() {
        @Override
        public void publish(LogRecord record) {
          if (record.getLevel().intValue() >= Level.WARNING.intValue()) {
            warnings.add(record);
          }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };
  private final TestCluster kvorum;

  LeaderElectionIT(TestCluster kvorum) {
    this.kvorum = kvorum;
  }

  @BeforeEach
  void collectWarnings() {
    Logger.getLogger("").addHandler(warningCollector);
  }

  @AfterEach
  void close() {
    instances.close();
    Logger.getLogger("").removeHandler(warningCollector);
  }

  private ConfigurableApplicationContext start(String name, String timeout, Class<?>... beans) {
    return instances.start(
        name,
        List.of(
            "kvorum.endpoints=" + kvorum.endpoints().getFirst(),
            "kvorum.election=scheduler",
            "kvorum.shutdown-timeout=" + timeout),
        beans);
  }

  private ConfigurableApplicationContext startLeader(String timeout, Class<?>... beans) {
    ConfigurableApplicationContext context = start("a", timeout, beans);
    eventually(context.getBean(LeaderElection.class)::isLeader);
    return context;
  }

  @Test
  void twoInstances_leaderStops_scheduledMethodMovesToTheOther() throws InterruptedException {
    var a = startLeader("1m", Recorder.class, Ticker.class);
    var b = start("b", "1m", Recorder.class, Ticker.class);
    Permit first = a.getBean(Recorder.class).permits.take();
    b.getBean(Recorder.class).ticks.acquire(3);
    assertThat(b.getBean(Recorder.class).permits).isEmpty();

    a.close();

    Permit second = b.getBean(Recorder.class).permits.take();
    assertThat(second.fencingToken()).isGreaterThan(first.fencingToken());
    assertThat(b.getBean(KvorumClient.class).getLeader("scheduler")).contains("b");
    assertThat(warnings).isEmpty();
  }

  @Test
  void runningMethod_applicationStops_finishesBeforeTheLeaderResigns() throws Exception {
    var a = startLeader("10m", Recorder.class, Jobs.class);
    Recorder recorder = a.getBean(Recorder.class);
    LeaderElection election = a.getBean(LeaderElection.class);
    Jobs jobs = a.getBean(Jobs.class);
    CompletableFuture<Void> job = inBackground(jobs::waitAndWrite);
    recorder.permits.take();

    CompletableFuture<Void> closed = inBackground(a::close);
    eventually(() -> !election.isRunning());
    jobs.waitAndWrite(); // would block if it were still admitted
    recorder.finish.countDown();

    CompletableFuture.allOf(job, closed).get();
    try (KvorumClient client = KvorumClient.connect(kvorum.endpoints())) {
      assertThat(client.get("result")).isPresent();
      assertThat(client.getLeader("scheduler")).isEmpty();
    }
  }

  @Test
  void endlessMethod_applicationStops_isInterruptedWithoutAStackTrace() throws Exception {
    var a = startLeader("0s", Recorder.class, Jobs.class);
    CompletableFuture<Void> job = inBackground(a.getBean(Jobs.class)::waitAndWrite);
    a.getBean(Recorder.class).permits.take();

    a.close();

    job.get();
    assertThat(warnings).allMatch(warning -> warning.getThrown() == null);
  }

  @Test
  void applicationInLead_stops_endsWithoutAFailure() throws Exception {
    var a = startLeader("0s");
    Semaphore started = new Semaphore(0);
    Leadership leadership =
        a.getBean(KvorumClient.class)
            .lead(
                "own",
                "a",
                permit -> {
                  started.release();
                  new CountDownLatch(1).await();
                });
    started.acquire();

    a.close();

    leadership.done().toCompletableFuture().get();
    assertThat(warnings).isEmpty();
  }

  @Test
  void methodIgnoresItsInterrupt_termLost_isReportedAndDelaysTheNextTerm() throws Exception {
    var a = startLeader("0s", Recorder.class, Jobs.class);
    Recorder recorder = a.getBean(Recorder.class);
    CompletableFuture<Void> job = inBackground(a.getBean(Jobs.class)::ignoreInterrupts);

    kvorum.expireLease(recorder.permits.take().leaseId().orElseThrow());

    eventually(
        () -> warnings.stream().anyMatch(w -> w.getMessage().contains("Jobs.ignoreInterrupts")));
    assertThat(a.getBean(KvorumClient.class).getLeader("scheduler")).isEmpty();
    recorder.ticks.release();
    job.get();
    eventually(a.getBean(LeaderElection.class)::isLeader);
  }

  @Test
  void leader_yields_publishesEventsForBothTerms() throws InterruptedException {
    var events = startLeader("0s", Recorder.class).getBean(Recorder.class).events;
    AbstractLeaderEvent granted = events.take();
    assertThat(granted).isInstanceOf(OnGrantedEvent.class);
    assertThat(granted.getRole()).isEqualTo("scheduler");

    granted.getContext().yield();

    assertThat(events.take()).isInstanceOf(OnRevokedEvent.class);
    assertThat(events.take().getContext().isLeader()).isTrue();
    assertThat(granted.getContext().isLeader()).isFalse();
  }

  @Test
  void leader_metersBound_reportsLeadershipAndCalls() {
    var a = startLeader("0s");
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    a.getBeansOfType(MeterBinder.class).values().forEach(binder -> binder.bindTo(registry));

    a.getBean(KvorumClient.class).put("key", "value");

    assertThat(registry.get("kvorum.election.leader").gauge().value()).isEqualTo(1);
    eventually(() -> registry.find("kvorum.client.calls").timer() != null);
  }

  @Test
  void annotationThatCannotWork_contextStarted_fails() {
    assertThatThrownBy(() -> start("a", "0s", FinalMethod.class)).hasMessageContaining("or final");
    assertThatThrownBy(() ->
            instances.start(
                "a", List.of("kvorum.endpoints=localhost:1"), WithoutDependencies.class))
        .hasMessageContaining("requires the property kvorum.election");
  }

  private interface Action {
    void run() throws Exception;
  }

  private static CompletableFuture<Void> inBackground(Action action) {
    return CompletableFuture.runAsync(
        () -> {
          try {
            action.run();
          } catch (Exception e) {
            throw new IllegalStateException(e);
          }
        },
        task -> Thread.ofPlatform().daemon().start(task));
  }

  static class Recorder {
    final BlockingQueue<Permit> permits = new LinkedBlockingQueue<>();
    final BlockingQueue<AbstractLeaderEvent> events = new LinkedBlockingQueue<>();
    final Semaphore ticks = new Semaphore(0);
    final CountDownLatch finish = new CountDownLatch(1);

    @EventListener
    void record(AbstractLeaderEvent event) {
      events.add(event);
    }
  }

  @EnableScheduling
  static class Ticker {
    private final Recorder recorder;
    private final LeaderElection election;

    Ticker(Recorder recorder, LeaderElection election) {
      this.recorder = recorder;
      this.election = election;
    }

    @Scheduled(fixedDelay = 10)
    void everywhere() {
      recorder.ticks.release();
    }

    @Scheduled(fixedDelay = 10)
    @LeaderOnly
    void onTheLeader() {
      recorder.permits.add(election.permit());
    }
  }

  static class Jobs {
    private final Recorder recorder;
    private final LeaderElection election;
    private final KvorumClient client;

    Jobs(Recorder recorder, LeaderElection election, KvorumClient client) {
      this.recorder = recorder;
      this.election = election;
      this.client = client;
    }

    @LeaderOnly
    void waitAndWrite() throws InterruptedException {
      recorder.permits.add(election.permit());
      recorder.finish.await();
      client.fencedBy(election.permit()).put("result", "done");
    }

    @LeaderOnly
    void ignoreInterrupts() {
      recorder.permits.add(election.permit());
      recorder.ticks.acquireUninterruptibly();
    }
  }

  static class FinalMethod {
    @LeaderOnly
    final void run() {}
  }

  static class WithoutDependencies {
    @LeaderOnly
    void run() {}
  }
}
