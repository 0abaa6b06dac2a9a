package io.kvorum.embedded;

import static io.kvorum.embedded.JetcdClient.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.TxnOption;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Shows what a client sees when a write is applied but its response is lost.
@Tag("slow")
class LostResponseIT {
  private static final String LOST = "UNAVAILABLE: kvorum: the response was lost";

  private static TestCluster kvorum;
  private static JetcdClient client;
  private static KV kv;

  @BeforeAll
  static void start() {
    kvorum = TestCluster.start();
    client =
        new JetcdClient(JetcdClient.builder(kvorum.members().getFirst()).retryDelay(10).build());
    kv = client.jetcd().getKVClient();
  }

  @AfterAll
  static void close() {
    client.close();
    kvorum.close();
  }

  @BeforeEach
  void reset() {
    kvorum.reset();
  }

  private static HttpResponse<String> post(String path, String json) throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(
          HttpRequest.newBuilder(kvorum.endpoints().getFirst().resolve(path))
              .POST(HttpRequest.BodyPublishers.ofString(json))
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  @Test
  void put_responseLost_failsButIsApplied() {
    var unused = kvorum.loseNextResponse();

    assertThatThrownBy(client.put("key", "value")::join).hasMessageContaining(LOST);

    assertThat(client.get("key")).extracting(KeyValue::getVersion).containsExactly(1L);
  }

  @Test
  void putWithAutoRetry_responseLost_succeedsButIsAppliedTwice() {
    var unused = kvorum.loseNextResponse();

    kv.put(bytes("key"), bytes("value"), PutOption.builder().withAutoRetry().build()).join();

    assertThat(client.get("key")).extracting(KeyValue::getVersion).containsExactly(2L);
  }

  @Test
  void createIfAbsentWithAutoRetry_responseLost_reportsConflictWithItself() {
    var unused = kvorum.loseNextResponse();

    boolean isCreated =
        kv.txn(TxnOption.builder().withAutoRetry().build())
            .If(new Cmp(bytes("key"), Cmp.Op.EQUAL, CmpTarget.version(0)))
            .Then(Op.put(bytes("key"), bytes("value"), PutOption.DEFAULT))
            .commit()
            .join()
            .isSucceeded();

    assertThat(isCreated).isFalse();
    assertThat(client.get("key")).hasSize(1);
  }

  @Test
  void leaseGrant_responseLost_isRetriedAndLeavesOrphanedLease() throws Exception {
    var unused = kvorum.loseNextResponse();

    client.jetcd().getLeaseClient().grant(600).join();

    assertThat(post("/v3/lease/leases", "{}").body().split("\"ID\"", -1)).hasSize(3);
  }

  @Test
  void lockWithoutRetries_responseLost_failsButIsHeld() {
    long lease = client.jetcd().getLeaseClient().grant(600).join().getID();
    var unused = kvorum.loseNextResponse();

    try (JetcdClient locker = JetcdClient.withoutRetries(kvorum.leader())) {
      assertThatThrownBy(locker.jetcd().getLockClient().lock(bytes("lock"), lease)::join)
          .hasMessageContaining(LOST);
    }

    assertThat(client.get("lock/" + Long.toHexString(lease))).hasSize(1);
  }

  @Test
  void readsAndRejectedWrites_faultArmed_doNotConsumeIt() {
    var unused = kvorum.loseNextResponse();

    client.get("key");
    kv.txn().Then(Op.get(bytes("key"), GetOption.DEFAULT)).commit().join();
    PutOption unknownLease = PutOption.builder().withLeaseId(17).build();
    assertThatThrownBy(kv.put(bytes("key"), bytes("value"), unknownLease)::join)
        .hasMessageContaining("lease not found");

    assertThatThrownBy(kv.delete(bytes("key"))::join).hasMessageContaining(LOST);
  }

  @Test
  void twoFaults_concurrentPuts_exactlyTwoFail() {
    var unusedFirst = kvorum.loseNextResponse();
    var unusedSecond = kvorum.loseNextResponse();

    List<CompletableFuture<Boolean>> failures =
        IntStream.range(0, 20)
            .mapToObj(i -> client.put("key", "value").handle((response, error) -> error != null))
            .toList();

    assertThat(failures).filteredOn(CompletableFuture::join).hasSize(2);
    assertThat(client.get("key")).extracting(KeyValue::getVersion).containsExactly(20L);
  }

  @Test
  void armedFaults_closedOrReset_loseNothing() {
    var unused = kvorum.loseNextResponse();
    kvorum.reset();
    kvorum.loseNextResponse().close();

    assertThat(client.put("key", "value")).succeedsWithin(JetcdClient.TIMEOUT);
  }

  @Test
  void jsonPut_responseLost_returns503ButIsApplied() throws Exception {
    var unused = kvorum.loseNextResponse();

    HttpResponse<String> response = post("/v3/kv/put", "{\"key\":\"a2V5\"}");

    assertThat(response.statusCode()).isEqualTo(503);
    assertThat(client.get("key")).hasSize(1);
  }
}
