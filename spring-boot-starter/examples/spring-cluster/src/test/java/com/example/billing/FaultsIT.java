package com.example.billing;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Runs three executable jars through faults. Each document records the token and the instance that
/// wrote it, so two tokens that were valid at once would show as a number that was issued twice, or
/// as a token that decreases.
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class FaultsIT {
  @TempDir private Path directory;
  private final List<Instance> instances = new ArrayList<>();
  private final List<String> acknowledged = new ArrayList<>();
  private KvorumClient client;

  @BeforeEach
  void start() throws IOException {
    int port = freePorts(9);
    String members =
        "a=127.0.0.1:%d,b=127.0.0.1:%d,c=127.0.0.1:%d".formatted(port, port + 2, port + 4);
    client = KvorumClient.builder(members.replaceAll(".=", "")).namespace("billing/").build();
    for (String name : List.of("a", "b", "c")) {
      instances.add(new Instance(name, port + 6 + instances.size(), members, directory));
    }
    instances.forEach(FaultsIT::awaitHealthy);
  }

  @AfterEach
  void stop() {
    instances.forEach(Instance::kill);
    client.close();
  }

  @Test
  void threeInstances_killedFrozenRestartedAndWiped_neverHaveTwoValidTokens() throws Exception {
    work(instances);

    killTheLeader();
    freezeTheLeader();
    restartAll();
    wipeTheLeader();

    checkSeries("invoices/");
    checkSeries("statements/");
    assertThat(acknowledged).doesNotHaveDuplicates();
    assertThat(client.scanPrefix("invoices/").keys().toList()).containsAll(acknowledged);
  }

  private void killTheLeader() throws IOException, InterruptedException {
    Instance leader = leader();
    var pending = freezeWhileRendering(leader);
    leader.kill();
    record(pending);
    work(allBut(leader));

    leader.start();
    awaitHealthy(leader);
  }

  /// The others reuse the number of the frozen instance's invoice, which it then tries to write.
  private void freezeTheLeader() throws IOException, InterruptedException {
    Instance leader = leader();
    var pending = freezeWhileRendering(leader);
    work(allBut(leader));

    leader.signal("CONT");
    assertThat(record(pending)).as("the stale invoice was acknowledged").isFalse();
    awaitHealthy(leader);
    work(instances);
  }

  private void restartAll() throws IOException {
    Map<Instance, Integer> logLengths = new HashMap<>();
    for (Instance instance : instances) {
      logLengths.put(instance, instance.log().length());
      assertThat(instance.send("POST", "/restart").join().statusCode()).isEqualTo(202);
    }
    List<Instance> restarted = new ArrayList<>();
    while (restarted.size() < instances.size()) {
      Instance down = await(() -> instances.stream().filter(i -> !i.isAlive()).findAny().get());
      work(allBut(down));
      assertThat(allBut(down)).allMatch(Instance::isAlive);
      assertThat(down.log().substring(logLengths.get(down)))
          .contains("Graceful shutdown complete")
          .doesNotContainPattern("(?s)Commencing graceful shutdown.*\tat ");
      restarted.add(down);
      down.start();
    }
    assertThat(restarted).containsExactlyInAnyOrderElementsOf(instances);
    instances.forEach(FaultsIT::awaitHealthy);
  }

  /// Afterward, another instance is killed, so that the quorum depends on the wiped one.
  private void wipeTheLeader() throws IOException {
    Instance wiped = leader();
    wiped.kill();
    wiped.wipe();
    work(allBut(wiped));
    wiped.start();
    awaitHealthy(wiped);

    Instance other = allBut(wiped).getFirst();
    other.kill();
    work(allBut(other));
  }

  /// Has each instance issue an invoice, all at once, and waits for a new statement from any.
  private void work(List<Instance> running) {
    long statements = await(() -> client.countPrefix("statements/"));
    List<Instance> remaining = new ArrayList<>(running);
    awaitTrue(() -> {
      var responses = new HashMap<Instance, CompletableFuture<HttpResponse<String>>>();
      remaining.forEach(i -> responses.put(i, i.send("POST", "/invoices")));
      remaining.removeIf(instance -> record(responses.get(instance)));
      return remaining.isEmpty();
    });
    awaitTrue(() -> {
      var last = client.scanPrefix("statements/").reversed().limit(1).iterator().next();
      return client.countPrefix("statements/") > statements
          && running.stream().anyMatch(i -> last.value().endsWith(" " + i.name()));
    });
  }

  /// Requests an invoice, and freezes the instance after it has chosen the number and before it has
  /// written the invoice. Tries again if the signal comes too late.
  private CompletableFuture<HttpResponse<String>> freezeWhileRendering(Instance instance)
      throws IOException, InterruptedException {
    while (true) {
      long issued = await(() -> client.countPrefix("invoices/"));
      String rendering = "rendering invoices/%08d".formatted(issued + 1);
      int logLength = instance.log().length();
      var response = instance.send("POST", "/invoices");
      awaitTrue(() -> instance.log().indexOf(rendering, logLength) >= 0 || response.isDone());
      instance.signal("STOP");
      if (!response.isDone() && await(() -> client.countPrefix("invoices/")) == issued) {
        return response;
      }
      instance.signal("CONT");
      record(response);
    }
  }

  /// Waits for the response, and returns whether it acknowledged an invoice.
  private boolean record(CompletableFuture<HttpResponse<String>> pending) {
    HttpResponse<String> response = pending.exceptionally(failure -> null).join();
    return response != null && response.statusCode() == 200 && acknowledged.add(response.body());
  }

  private void checkSeries(String prefix) {
    List<KeyValue<String, String>> documents =
        await(() -> client.scanPrefix(prefix).stream().toList());
    List<Long> tokens = new ArrayList<>();
    Map<Long, String> holders = new HashMap<>();
    for (KeyValue<String, String> document : documents) {
      var original = client.atRevision(document.createRevision()).get(document.key()).orElseThrow();
      assertThat(document.value())
          .as("the writer of " + document.key())
          .isEqualTo(original.value());
      String[] tokenAndHolder = document.value().split(" ");
      long token = Long.parseLong(tokenAndHolder[0]);
      tokens.add(token);
      assertThat(holders.computeIfAbsent(token, key -> tokenAndHolder[1]))
          .isEqualTo(tokenAndHolder[1]);
    }
    assertThat(tokens).isSorted();
    assertThat(holders).hasSizeGreaterThan(3);
    System.out.printf(
        "%s has %d documents from %d tokens%n", prefix, tokens.size(), holders.size());
  }

  private Instance leader() {
    String name = await(() -> client.getLeader("scheduler").orElseThrow());
    return instances.stream().filter(i -> i.name().equals(name)).findAny().orElseThrow();
  }

  private List<Instance> allBut(Instance excluded) {
    return instances.stream().filter(instance -> instance != excluded).toList();
  }

  private static void awaitHealthy(Instance instance) {
    awaitTrue(() -> instance.send("GET", "/actuator/health").join().statusCode() == 200);
  }

  private static void awaitTrue(Callable<Boolean> condition) {
    await(() -> condition.call() ? condition : null);
  }

  /// Retries until `call` returns something.
  private static <T> T await(Callable<T> call) {
    return Awaitility.await()
        .atMost(Duration.ofMinutes(5))
        .pollInSameThread()
        .ignoreExceptions()
        .until(call, result -> result != null);
  }

  /// Returns the first of `count` adjacent free ports, below the range that the system assigns.
  private static int freePorts(int count) {
    return await(() -> {
      int first = ThreadLocalRandom.current().nextInt(20_000, 30_000);
      for (int port = first; port < first + count; port++) {
        new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
      }
      return first;
    });
  }
}
