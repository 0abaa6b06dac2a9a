package io.kvorum.benchmarks.spring;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.springframework.util.FileSystemUtils;

/// Runs three replicas of [Service] and a caller on each [Store] in turn, and prints CSV. See
/// `benchmarks/README.md` for the method.
public final class CompareSpring {
  private static final int REPLICAS = 3;
  private static final int FIRST_PORT = 27_300;
  private static final int FIRST_CHANGES = 5;
  private static final int CHANGES = 40;
  private static final Duration CHANGE_INTERVAL = Duration.ofMillis(300);
  private static final Duration CALL_INTERVAL = Duration.ofMillis(20);

  /// Longer than the interval of Consul's health checks, before which a replica gets no calls.
  private static final Duration SETTLE_TIME = Duration.ofSeconds(12);

  private final Store store;
  private final Path directory;
  private final List<Program> services = new ArrayList<>();

  private CompareSpring(Store store, Path directory) {
    this.store = store;
    this.directory = directory;
  }

  /// Runs the comparison. The only argument is the launcher of Kvorum.
  public static void main(String[] args) throws Exception {
    Path directory = Files.createTempDirectory("kvorum-spring-");
    System.out.println(
        "store,\"first changes: median, ms\",\"later changes: median, ms\",\"later changes: maximum, ms\""
            + ",rollout of the replicas: failed calls,rollout of the servers: failed calls");
    try (Store kvorum = Store.kvorum(args[0], directory)) {
      new CompareSpring(kvorum, directory).run();
    }
    try (Store consul = Store.consul(directory)) {
      new CompareSpring(consul, directory).run();
    }
    FileSystemUtils.deleteRecursively(directory);
  }

  private void run() throws Exception {
    store.awaitReady();
    try {
      write("0");
      for (int i = 0; i < REPLICAS; i++) {
        start("service", FIRST_PORT + i);
      }
      List<Program> replicas = List.copyOf(services);
      start("caller", FIRST_PORT + REPLICAS);
      Thread.sleep(SETTLE_TIME);
      double[] millis = timeChanges(replicas);
      double[] first = Arrays.stream(millis, 0, FIRST_CHANGES).sorted().toArray();
      double[] later = Arrays.stream(millis, FIRST_CHANGES, CHANGES).sorted().toArray();
      System.out.printf(
          Locale.ROOT,
          "%s,%.0f,%.0f,%.0f,%s,%s%n",
          store.name(),
          first[first.length / 2],
          later[later.length / 2],
          later[later.length - 1],
          rollOut(replicas),
          rollOut(store.servers()));
    } finally {
      services.forEach(Program::close);
    }
  }

  private void start(String name, int port) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-cp",
                System.getProperty("java.class.path"),
                Service.class.getName(),
                "--spring.application.name=" + name,
                "--server.address=127.0.0.1",
                "--server.port=" + port));
    command.addAll(store.properties());
    Path log = directory.resolve(store.name() + "-" + port + ".log");
    services.add(
        new Program(log, command, "http://127.0.0.1:" + port + "/actuator/health/readiness"));
    services.getLast().awaitReady();
  }

  private void write(String value) throws InterruptedException {
    if (!Program.succeeds(store.write().apply(value))) {
      throw new IllegalStateException(store.name() + " has failed a write");
    }
  }

  /// Returns the time from the start of each write until all replicas use its value.
  private double[] timeChanges(List<Program> replicas) throws InterruptedException {
    double[] millis = new double[CHANGES];
    for (int i = 0; i < CHANGES; i++) {
      String value = String.valueOf(i + 1);
      Set<Program> stale = ConcurrentHashMap.newKeySet();
      CountDownLatch refreshed = new CountDownLatch(replicas.size());
      for (Program replica : replicas) {
        stale.add(replica);
        replica.onLine(line -> {
          if (line.equals(Service.REFRESHED + value) && stale.remove(replica)) {
            refreshed.countDown();
          }
        });
      }
      long start = System.nanoTime();
      write(value);
      if (!refreshed.await(2, TimeUnit.MINUTES)) {
        throw new IllegalStateException("a replica has missed a change; see " + directory);
      }
      millis[i] = (System.nanoTime() - start) / 1e6;
      Thread.sleep(CHANGE_INTERVAL);
    }
    return millis;
  }

  /// Restarts one process after another while the caller relays calls, and describes the failures.
  private static String rollOut(List<Program> processes) throws Exception {
    FutureTask<Boolean> rollout =
        new FutureTask<>(() -> {
          for (Program process : processes) {
            process.restart();
            Thread.sleep(SETTLE_TIME);
          }
          return true;
        });
    Thread.ofPlatform().start(rollout);
    URI relay = URI.create("http://127.0.0.1:" + (FIRST_PORT + REPLICAS) + "/relay");
    int calls = 0;
    int failures = 0;
    while (!rollout.isDone()) {
      calls++;
      failures += Program.succeeds(HttpRequest.newBuilder(relay)) ? 0 : 1;
      Thread.sleep(CALL_INTERVAL);
    }
    rollout.get();
    return failures + " of " + calls;
  }
}
