package io.kvorum.e2e.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.Batch;
import io.kvorum.client.Cache;
import io.kvorum.client.ClientException;
import io.kvorum.client.Codec;
import io.kvorum.client.DistributedLock;
import io.kvorum.client.DistributedSemaphore;
import io.kvorum.client.KeyValue;
import io.kvorum.client.KeyValueStore;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Leadership;
import io.kvorum.client.LeadershipListener;
import io.kvorum.client.Lease;
import io.kvorum.client.Permit;
import io.kvorum.client.Registration;
import io.kvorum.client.Scan;
import io.kvorum.client.Subscription;
import io.kvorum.client.WatchEvent;
import io.kvorum.client.WatchListener;
import io.kvorum.client.micrometer.MicrometerCallListener;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.ObjectMapper;

/// The snippets of the guides to the Java client, transactions, watches, leases, and locks.
@KvorumTest
@SuppressWarnings("try") // A registration or permit works without being referenced.
class ClientGuideIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final TestCluster kvorum;
  @AutoClose private final KvorumClient client;

  /// What the snippets asked the rest of the application to do.
  private final List<String> calls = new CopyOnWriteArrayList<>();

  ClientGuideIT(TestCluster kvorum) {
    this.kvorum = kvorum;
    client = KvorumClient.builder(kvorum.endpoints()).timeout(TIMEOUT).sessionTtl(TIMEOUT).build();
  }

  @Test
  void connect() {
    String endpoints = kvorum.endpoints().getFirst().getAuthority();

    try (KvorumClient client = KvorumClient.connect(endpoints)) { // such as "n1,n2,n3"
      client.put("greeting", "hello");
      System.out.println(client.get("greeting").orElseThrow().value());
    }

    assertThat(value("greeting")).contains("hello");
  }

  @Test
  void readAndWrite() {
    client.put("users/alice", "admin");
    client.putIfAbsent("users/bob", "guest");
    client.put("invitations/carol", "guest", Duration.ofHours(1)); // expires

    Optional<String> role = client.get("users/alice").map(KeyValue::value);
    for (KeyValue<String, String> user : client.scanPrefix("users/")) {
      System.out.println(user.key() + " is " + user.value());
    }

    client.delete("users/bob");
    client.deletePrefix("invitations/");

    assertThat(role).contains("admin");
    assertThat(client.scanPrefix("")).extracting(KeyValue::key).containsExactly("users/alice");
  }

  @Test
  void objects() {
    ObjectMapper mapper = new ObjectMapper();

    record Job(String owner, int priority) {}
    Codec<Job> json =
        Codec.of(mapper::writeValueAsBytes, bytes -> mapper.readValue(bytes, Job.class));

    KeyValueStore<String, Job> jobs = client.withNamespace("jobs/").withCodec(json);
    jobs.put("17", new Job("alice", 3)); // writes the key jobs/17

    assertThat(jobs.get("17").map(KeyValue::value)).contains(new Job("alice", 3));
    assertThat(value("jobs/17").orElseThrow()).contains("\"owner\":\"alice\"");
  }

  @Test
  void views() {
    CompletableFuture<Long> revision =
        client.withTimeout(Duration.ofSeconds(30)).async().put("greeting", "hello");

    assertThat(revision.join()).isEqualTo(client.get("greeting").orElseThrow().modRevision());
  }

  @Test
  void update() {
    KeyValueStore<String, Long> counters =
        client.withCodec(Codec.text(Object::toString, Long::valueOf));
    counters.update("visits", visits -> visits == null ? 1 : visits + 1);

    assertThat(value("visits")).contains("1");
  }

  @Test
  void transaction() {
    KeyValueStore<String, Long> accounts =
        client.withCodec(Codec.text(Object::toString, Long::valueOf));
    accounts.put("alice", 25L);

    boolean transferred =
        accounts.transaction(txn -> {
          long balance = txn.get("alice").orElse(0L);
          if (balance < 10) {
            return false;
          }
          txn.put("alice", balance - 10);
          txn.put("bob", txn.get("bob").orElse(0L) + 10);
          return true;
        });

    assertThat(transferred).isTrue();
    assertThat(accounts.scanPrefix("")).extracting(KeyValue::value).containsExactly(15L, 10L);
  }

  @Test
  void unknownOutcome() {
    kvorum.loseNextResponse();

    try {
      client.put("orders/17", "paid");
    } catch (ClientException e) {
      if (e.outcome() != ClientException.Outcome.UNKNOWN) {
        throw e;
      }
      reconcileLater("orders/17");
    }

    assertThat(calls).containsExactly("reconcile orders/17");
  }

  @Test
  void idempotentTransaction() {
    KeyValueStore<String, Long> accounts =
        client.withCodec(Codec.text(Object::toString, Long::valueOf));

    for (String requestId : List.of("17", "17")) {
      accounts.transaction(txn -> {
        if (txn.get("deposits/" + requestId).isEmpty()) {
          txn.put("deposits/" + requestId, 10L);
          txn.put("alice", txn.get("alice").orElse(0L) + 10);
        }
        return null;
      });
    }

    assertThat(value("alice")).contains("10");
  }

  @Test
  void cache() {
    client.put("config/color", "green");

    try (Cache<String, String> config = client.cachePrefix("config/")) {
      config.awaitSynced(Duration.ofMinutes(1));
      String color = config.get("config/color").map(KeyValue::value).orElse("blue");

      config.subscribe(event -> reload(event.key())); // the existing keys, and then each change
      serve(color);
    }

    assertThat(calls).containsExactly("reload config/color", "serve green");
  }

  @Test
  void watch() {
    List<WatchEvent<String, String>> auditLog = new CopyOnWriteArrayList<>();

    Subscription watch =
        client.watchPrefix(
            "orders/",
            new WatchListener<>() {
              @Override
              public void onEvents(List<WatchEvent<String, String>> events) {
                events.forEach(auditLog::add);
              }

              @Override
              public void onError(ClientException error) {
                alert(error); // the watch has ended, for example after a compaction
              }
            });
    client.put("orders/17", "paid");

    await().atMost(TIMEOUT).until(() -> auditLog.size() == 1);
    watch.close();
    assertThat(calls).isEmpty();
  }

  @Test
  void listThenWatch() {
    WatchListener<String, String> listener =
        new WatchListener<>() {
          @Override
          public void onEvents(List<WatchEvent<String, String>> events) {
            events.forEach(event -> reload(event.key()));
          }

          @Override
          public void onError(ClientException error) {
            alert(error);
          }
        };
    client.put("config/color", "green");

    Scan<String, String> snapshot = client.scanPrefix("config/");
    snapshot.forEach(keyValue -> load(keyValue));

    Subscription watch = client.watchPrefix("config/", snapshot.revision() + 1, listener);
    client.put("config/size", "large");

    await().atMost(TIMEOUT).until(() -> calls.size() == 2);
    watch.close();
    assertThat(calls).containsExactly("load config/color", "reload config/size");
  }

  @Test
  void register() {
    try (Registration<String> registration =
        client.register("services/api/1", "10.0.0.7:8080", Duration.ofSeconds(10))) {
      serve();
      registration.update("draining");
    }

    assertThat(calls).containsExactly("serve [services/api/1]");
    await().atMost(TIMEOUT).until(() -> client.countPrefix("") == 0);
  }

  @Test
  void lease() {
    try (Lease lease = client.openLease(Duration.ofSeconds(10))) {
      client.put("workers/1/address", "10.0.0.7:8080", lease);
      client.put("workers/1/zone", "east", lease);
      lease.lost().thenAccept(cause -> System.err.println("lease lost: " + cause));
      serve();
    }

    assertThat(calls).containsExactly("serve [workers/1/address, workers/1/zone]");
    await().atMost(TIMEOUT).until(() -> client.countPrefix("") == 0);
  }

  @Test
  void lock() {
    try (Permit lock = client.tryLock("reports", Duration.ofSeconds(30)).orElseThrow()) {
      client.fencedBy(lock).put("report", "done");
    }

    assertThat(value("report")).contains("done");
  }

  @Test
  void fencing() {
    try (Permit lock = client.tryLock("reports", Duration.ofSeconds(30)).orElseThrow()) {
      lock.lost().thenAccept(cause -> System.err.println("lock lost: " + cause));

      client.fencedBy(lock).put("report", "done");
      upload("report.pdf", lock.fencingToken());
    }

    assertThat(calls).singleElement().asString().matches("upload report.pdf [1-9][0-9]*");
  }

  @Test
  void semaphore() {
    DistributedSemaphore exports = client.getSemaphore("exports", 3);
    try (Permit permit = exports.tryAcquire(Duration.ofSeconds(30)).orElseThrow()) {
      export();
    }

    assertThat(calls).containsExactly("export");
  }

  @Test
  void durablePermit() {
    DistributedSemaphore restarts = client.getSemaphore("restarts", 1);
    if (restarts.tryAcquireDurable("replica-3", Duration.ofMinutes(5)).isPresent()) {
      restart();
    }

    // In the new process, once it is healthy:
    restarts.releaseDurable("replica-3");

    assertThat(calls).containsExactly("restart");
    await().atMost(TIMEOUT).until(() -> client.countPrefix("") == 0);
  }

  @Test
  void election() {
    Leadership candidate =
        client.lead(
            "scheduler",
            "10.0.0.7:8080", // what client.getLeader("scheduler") returns meanwhile
            leadership -> schedule(client.fencedBy(leadership)));

    assertThat(candidate.done()).succeedsWithin(TIMEOUT);
    assertThat(value("scheduled by")).contains("10.0.0.7:8080");
  }

  @Test
  void campaign() {
    Leadership candidate =
        client.campaign(
            "importer",
            "10.0.0.7:8080",
            new LeadershipListener() {
              @Override
              public void onElected(Permit leadership) {
                startImporting();
              }

              @Override
              public void onRevoked() {
                stopImporting();
              }
            });
    await().atMost(TIMEOUT).until(() -> !calls.isEmpty());
    candidate.close();

    assertThat(calls).containsExactly("start importing", "stop importing");
  }

  @Test
  void reentrantLock() {
    DistributedLock lock = client.getLock("reports");
    lock.lock();
    try {
      client.fencedBy(lock.permit()).put("report", "done");
    } finally {
      lock.unlock();
    }

    assertThat(value("report")).contains("done");
  }

  @Test
  void scanOptions() {
    List.of("1", "2", "3").forEach(number -> client.put("releases/" + number, ""));

    List<String> latest = client.scanPrefix("releases/").reversed().limit(2).keys().toList();

    assertThat(latest).containsExactly("releases/3", "releases/2");
  }

  @Test
  void conditionalWrite() {
    client.put("pages/home", "draft");

    KeyValue<String, String> page = client.get("pages/home").orElseThrow();
    if (client.updateIfUnchanged("pages/home", edit(page.value()), page.modRevision()).isEmpty()) {
      reportConflict();
    }

    assertThat(calls).containsExactly("conflict");
    assertThat(value("pages/home")).contains("edited by someone else");
  }

  @Test
  void ifThenElse() {
    client.put("owner", "bob");

    Batch.Result<String, String> result =
        client
            .newBatch()
            .ifAbsent("owner")
            .then(branch -> branch.put("owner", "alice").delete("vacancy"))
            .otherwise(branch -> branch.get("owner"))
            .commit();
    String owner = result.succeeded() ? "alice" : result.get("owner").orElseThrow().value();

    assertThat(owner).isEqualTo("bob");
  }

  @Test
  void metrics() {
    List<URI> endpoints = kvorum.endpoints();
    MeterRegistry registry = new SimpleMeterRegistry();

    KvorumClient client =
        KvorumClient.builder(endpoints).callListener(new MicrometerCallListener(registry)).build();
    client.onConnectionState(state -> System.out.println("Kvorum is " + state));
    try (client) {
      client.withTimeout(TIMEOUT).put("greeting", "hello");
    }

    await()
        .atMost(TIMEOUT)
        .until(() ->
            registry
                    .find("kvorum.client.calls")
                    .tags("method", "etcdserverpb.KV/Put", "result", "OK")
                    .timer()
                != null);
  }

  @Nested
  @KvorumTest(tls = true, rootPassword = "secret")
  class Secured {
    @Test
    void configure(TestCluster kvorum) {
      List<URI> endpoints = kvorum.endpoints();
      Path caFile = kvorum.caCertificate();
      String user = "root";
      String password = "secret";

      KvorumClient client =
          KvorumClient.builder(endpoints)
              .trustedCertificates(caFile)
              .credentials(user, password)
              .timeout(Duration.ofSeconds(30))
              .build();

      try (client) {
        assertThat(client.putIfAbsent("greeting", "hello")).isTrue();
      }
    }
  }

  private Optional<String> value(String key) {
    return client.get(key).map(KeyValue::value);
  }

  private void reconcileLater(String key) {
    calls.add("reconcile " + key);
  }

  private void load(KeyValue<String, String> keyValue) {
    calls.add("load " + keyValue.key());
  }

  private void reload(String key) {
    calls.add("reload " + key);
  }

  private void serve(String color) {
    await().atMost(TIMEOUT).until(() -> !calls.isEmpty());
    calls.add("serve " + color);
  }

  private void serve() {
    calls.add("serve " + client.scanPrefix("").stream().map(KeyValue::key).toList());
  }

  private void alert(ClientException error) {
    calls.add("alert " + error);
  }

  private void upload(String file, long fencingToken) {
    calls.add("upload " + file + " " + fencingToken);
  }

  private String edit(String text) {
    client.put("pages/home", "edited by someone else");
    return text + ", edited";
  }

  private void reportConflict() {
    calls.add("conflict");
  }

  private void startImporting() {
    calls.add("start importing");
  }

  private void stopImporting() {
    calls.add("stop importing");
  }

  private void export() {
    calls.add("export");
  }

  private void restart() {
    calls.add("restart");
  }

  private void schedule(KeyValueStore<String, String> store) {
    store.put("scheduled by", client.getLeader("scheduler").orElseThrow());
  }
}
