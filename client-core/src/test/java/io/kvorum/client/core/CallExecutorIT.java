package io.kvorum.client.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.proto.etcd.PutRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests the outcome reported for a failed call and the conditions for a retry.
class CallExecutorIT {
  private static final Status NO_LEADER =
      Status.UNAVAILABLE.withDescription("etcdserver: no leader");
  private static final Status TIMED_OUT =
      Status.UNAVAILABLE.withDescription("etcdserver: request timed out");
  private static final Status BUSY =
      Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: too many requests");
  private static final Txn READ_AND_WRITE =
      Txn.when(Guard.absent("k")).then(Put.of("k", "v")).otherwise(Get.of("k"));

  /// A port below the ephemeral range, so that it stays free after its server stops.
  private static final int STABLE_PORT = 20_000 + ThreadLocalRandom.current().nextInt(10_000);

  private ScriptedServer first;
  private ScriptedServer second;

  @BeforeEach
  void start() throws IOException {
    first = new ScriptedServer();
    second = new ScriptedServer();
  }

  @AfterEach
  void stop() {
    first.close();
    second.close();
  }

  private RpcClient client() {
    return RpcClient.of(first.endpoint(), "http://" + second.endpoint() + "/");
  }

  private static RpcException awaitFailure(CompletableFuture<?> call) throws Exception {
    try {
      call.get(ScriptedServer.WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RpcException failure) {
        return failure;
      }
      throw e;
    }
    throw new AssertionError("the call succeeded");
  }

  private static <T> T awaitSuccess(CompletableFuture<T> call) throws Exception {
    return call.get(ScriptedServer.WAIT_SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void write_connectionRefused_failsOverToNextEndpoint() throws Exception {
    try (RpcClient client = RpcClient.of(ScriptedServer.deadEndpoint(), second.endpoint())) {
      awaitSuccess(client.kv().put("k", "v"));
    }

    assertThat(second.received).containsExactly(Put.of("k", "v").request());
  }

  /// A write can be sent on a connection that is closing. If the response is lost with the
  /// connection, the client cannot tell whether the write was applied and must report `UNKNOWN`.
  @Test
  void writes_rollingShutdown_arriveOnceAndAreUnknownOnlyIfReceived() throws Exception {
    int writers = 4;
    AtomicBoolean finished = new AtomicBoolean();
    List<Object> received = new ArrayList<>();
    ExecutorService threads = Executors.newFixedThreadPool(writers);
    stop();
    first = new ScriptedServer(STABLE_PORT);
    second = new ScriptedServer(STABLE_PORT + 1);
    try (RpcClient client = client()) {
      List<Future<Integer>> running = new ArrayList<>();
      for (int writer = 0; writer < writers; writer++) {
        String prefix = writer + "-";
        running.add(threads.submit(() -> putUntil(finished, client, prefix)));
      }
      int rounds = Boolean.getBoolean("kvorum.exhaustive") ? 60 : 6; // each takes a second
      for (int round = 0; round < rounds; round++) {
        TimeUnit.MILLISECONDS.sleep(5);
        ScriptedServer stopping = first;
        int port = stopping.port();
        stopping.shutdownGracefully();
        received.addAll(stopping.received);
        first = second;
        second = ScriptedServer.startOnPort(port);
      }
      finished.set(true);
      int written = 0;
      for (Future<Integer> one : running) {
        written += one.get();
      }
      received.addAll(first.received);
      received.addAll(second.received);

      assertThat(received).hasSize(written).doesNotHaveDuplicates();
    } finally {
      threads.shutdownNow();
    }
  }

  /// Writes keys until the test ends and returns the count. No write may fail with `NOT_APPLIED`.
  private static int putUntil(AtomicBoolean finished, RpcClient client, String prefix)
      throws Exception {
    int written = 0;
    while (!finished.get()) {
      List<CompletableFuture<?>> burst = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        burst.add(client.kv().put(prefix + written++, ""));
      }
      for (CompletableFuture<?> call : burst) {
        try {
          awaitSuccess(call);
        } catch (ExecutionException e) {
          assertThat(e.getCause())
              .isInstanceOfSatisfying(
                  RpcException.class,
                  failure -> assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN));
        }
      }
    }
    return written;
  }

  @Test
  void write_noReachableEndpoint_isNotApplied() throws Exception {
    try (RpcClient client =
        RpcClient.builder(ScriptedServer.deadEndpoint())
            .callTimeout(Duration.ofMillis(500))
            .build()) {
      RpcException failure = awaitFailure(client.kv().put("k", "v"));

      assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
      assertThat(failure.code()).isEqualTo(Status.Code.UNAVAILABLE);
    }
  }

  @Test
  void write_retryTimesOutBeforeItIsSent_reportsTheEarlierFailure() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        RpcClient client =
            RpcClient.builder(ScriptedServer.deadEndpoint(), "127.0.0.1:" + silent.getLocalPort())
                .callTimeout(Duration.ofSeconds(3))
                .build()) {
      RpcException failure = awaitFailure(client.kv().put("k", "v"));

      assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
      assertThat(failure.code()).isEqualTo(Status.Code.UNAVAILABLE);
    }
  }

  @Test
  void write_memberWithoutLeader_failsOverToNextEndpoint() throws Exception {
    first.failures.add(NO_LEADER);
    try (RpcClient client = client()) {
      awaitSuccess(client.kv().put("k", "v"));
      awaitSuccess(client.kv().put("l", "w"));
    }

    assertThat(first.received).hasSize(1);
    assertThat(second.received).hasSize(2);
    assertThat(first.hasLeader).containsExactly("true");
  }

  @Test
  void observerAddsAHeader_callFailsOver_eachAttemptSendsItOnce() throws Exception {
    first.failures.add(NO_LEADER);
    CallObserver tracer =
        new CallObserver() {
          @Override
          public CallObserver onStart(String method, BiConsumer<String, String> metadata) {
            metadata.accept("traceparent", "span of " + method);
            return this;
          }

          @Override
          public void onCall(String method, Duration latency, Optional<RpcException> failure) {}
        };
    try (RpcClient client =
        RpcClient.builder(first.endpoint(), second.endpoint()).callObserver(tracer).build()) {
      awaitSuccess(client.kv().put("k", "v"));
    }

    assertThat(first.traceParents).containsExactly("span of etcdserverpb.KV/Put");
    assertThat(second.traceParents).containsExactly("span of etcdserverpb.KV/Put");
  }

  @Test
  void write_initiallyNoLeader_eventuallySucceeds() throws Exception {
    for (int i = 0; i < 3; i++) {
      first.failures.add(NO_LEADER);
      second.failures.add(NO_LEADER);
    }
    try (RpcClient client = client()) {
      awaitSuccess(client.kv().put("k", "v"));
    }

    assertThat(first.received).hasSize(4);
    assertThat(second.received).hasSize(3);
  }

  @Test
  void write_serverTimeout_isUnknownAndNotRetried() throws Exception {
    first.failures.add(TIMED_OUT);
    try (RpcClient client = client()) {
      assertThat(awaitFailure(client.kv().put("k", "v")).outcome()).isEqualTo(Outcome.UNKNOWN);

      awaitSuccess(client.kv().put("l", "w"));
    }

    assertThat(first.received).hasSize(1);
    assertThat(second.received)
        .as("the next call goes to another member")
        .containsExactly(Put.of("l", "w").request());
  }

  @Test
  void write_connectionLostAfterSending_isUnknownAndNotRetried() throws Exception {
    first.dropsConnections = true;
    try (RpcClient client = client()) {
      assertThat(awaitFailure(client.kv().put("k", "v")).outcome()).isEqualTo(Outcome.UNKNOWN);
    }
    assertThat(first.received).hasSize(1);
    assertThat(second.received).isEmpty();
  }

  @Test
  void write_serverNeverResponds_isUnknownAtDeadline() throws Exception {
    first.isUnresponsive = true;
    try (RpcClient client =
        RpcClient.builder(first.endpoint()).callTimeout(Duration.ofMillis(500)).build()) {
      RpcException failure = awaitFailure(client.kv().put("k", "v"));

      assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
      assertThat(failure.code()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
    }
    assertThat(first.received).hasSize(1);
  }

  @Test
  void read_serverTimeout_isRetriedOnNextEndpoint() throws Exception {
    first.failures.add(TIMED_OUT);
    try (RpcClient client = client()) {
      assertThat(awaitSuccess(client.kv().get("k")).getCount()).isEqualTo(7);
    }
    assertThat(second.received).hasSize(1);
  }

  @Test
  void read_rejected_failsFastAsNotApplied() throws Exception {
    first.failures.add(
        Status.OUT_OF_RANGE.withDescription(
            "etcdserver: mvcc: required revision is a future revision"));
    try (RpcClient client = client()) {
      RpcException failure = awaitFailure(client.kv().get(Get.of("k").revision(99)));

      assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
      assertThat(failure).hasMessage("etcdserver: mvcc: required revision is a future revision");
    }
    assertThat(second.received).isEmpty();
  }

  @Test
  void serializableRead_doesNotRequireLeader() throws Exception {
    try (RpcClient client = client()) {
      awaitSuccess(client.kv().get(Get.of("k").serializable()));
    }
    assertThat(first.hasLeader).containsExactly("none");
  }

  @Test
  void readOnlyTxn_timedOut_isRetried() throws Exception {
    first.failures.add(TIMED_OUT);
    try (RpcClient client = client()) {
      awaitSuccess(client.kv().txn(Txn.when().then(Get.of("k"))));
    }
    assertThat(second.received).hasSize(1);
  }

  @Test
  void writeTxn_timedOut_isUnknownAndNotRetried() throws Exception {
    first.failures.add(TIMED_OUT);
    try (RpcClient client = client()) {
      assertThat(awaitFailure(client.kv().txn(READ_AND_WRITE)).outcome())
          .isEqualTo(Outcome.UNKNOWN);
    }
    assertThat(second.received).isEmpty();
  }

  @Test
  void tooManyRequests_putIsRetried_butNotTxnThatReadsAfterWriting() throws Exception {
    first.failures.add(BUSY);
    first.failures.add(BUSY);
    try (RpcClient client = RpcClient.of(first.endpoint())) {
      awaitSuccess(client.kv().put("k", "v"));
      assertThat(first.received).hasSize(3);

      first.failures.add(BUSY);
      assertThat(awaitFailure(client.kv().txn(READ_AND_WRITE)).outcome())
          .isEqualTo(Outcome.UNKNOWN);
    }
    assertThat(first.received).hasSize(4);
  }

  @Test
  void tooManyRequests_nestedTxn_isRetriedUnlessItReturnsKeyValues() throws Exception {
    try (RpcClient client = RpcClient.of(first.endpoint())) {
      first.failures.add(BUSY);
      awaitSuccess(client.kv().txn(Txn.when().then(Txn.when().then(Put.of("k", "v")))));

      first.failures.add(BUSY);
      assertThat(awaitFailure(client.kv().txn(Txn.when().then(READ_AND_WRITE))).outcome())
          .isEqualTo(Outcome.UNKNOWN);
    }
  }

  @Test
  void write_responseExceedsClientLimit_isReportedAsApplied() throws Exception {
    try (RpcClient client = RpcClient.builder(first.endpoint()).maxResponseBytes(1).build()) {
      assertThat(awaitFailure(client.kv().txn(READ_AND_WRITE)).outcome())
          .isEqualTo(Outcome.APPLIED);
    }
    assertThat(first.received).hasSize(1);
  }

  @Test
  void call_afterClose_failsFastAsNotApplied() throws Exception {
    RpcClient client = client();
    client.close();

    assertThat(awaitFailure(client.kv().put("k", "v")).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(first.received).isEmpty();
  }

  static Stream<Arguments> expectedOutcomes() {
    return Stream.of(
        Arguments.of(
            Status.INVALID_ARGUMENT, "etcdserver: key is not provided", Outcome.NOT_APPLIED),
        Arguments.of(
            Status.NOT_FOUND, "etcdserver: requested lease not found", Outcome.NOT_APPLIED),
        Arguments.of(
            Status.PERMISSION_DENIED, "etcdserver: permission denied", Outcome.NOT_APPLIED),
        Arguments.of(
            Status.RESOURCE_EXHAUSTED,
            "etcdserver: mvcc: database space exceeded",
            Outcome.UNKNOWN),
        Arguments.of(
            Status.RESOURCE_EXHAUSTED,
            "grpc: received message larger than max (9 vs. 8)",
            Outcome.NOT_APPLIED),
        Arguments.of(Status.DATA_LOSS, "etcdserver: corrupt cluster", Outcome.NOT_APPLIED),
        Arguments.of(
            Status.RESOURCE_EXHAUSTED,
            "trying to send message larger than max (9 vs. 8)",
            Outcome.APPLIED),
        Arguments.of(
            Status.RESOURCE_EXHAUSTED,
            "kvorum: response of 9 bytes exceeds the read budget of 8 bytes; use limit or"
                + " RangeStream",
            Outcome.APPLIED),
        Arguments.of(
            Status.UNAVAILABLE,
            "kvorum: the request took effect, but its response failed: etcdserver: too many"
                + " requests",
            Outcome.APPLIED),
        Arguments.of(Status.UNAVAILABLE, "etcdserver: leader changed", Outcome.UNKNOWN),
        Arguments.of(Status.UNAVAILABLE, "etcdserver: server stopped", Outcome.UNKNOWN),
        Arguments.of(Status.DEADLINE_EXCEEDED, "context deadline exceeded", Outcome.UNKNOWN),
        Arguments.of(Status.CANCELLED, "etcdserver: request canceled", Outcome.UNKNOWN),
        Arguments.of(Status.UNKNOWN, "raft proposal dropped", Outcome.UNKNOWN),
        Arguments.of(Status.INTERNAL, "broken", Outcome.UNKNOWN));
  }

  @ParameterizedTest
  @MethodSource("expectedOutcomes")
  void failedWrite_byStatusAndMessage_reportsOutcomeAndIsNotRetried(
      Status code, String text, Outcome outcome) throws Exception {
    first.failures.add(code.withDescription(text));
    try (RpcClient client = client()) {
      RpcException failure =
          awaitFailure(client.kv().put(Put.of(ByteString.EMPTY, ByteString.EMPTY)));

      assertThat(failure.outcome()).isEqualTo(outcome);
      assertThat(failure.code()).isEqualTo(code.getCode());
      assertThat(failure).hasMessage(text);
    }
    assertThat(first.received).containsExactly(PutRequest.getDefaultInstance());
    assertThat(second.received).isEmpty();
  }

  @Test
  void nothingListens_callFails_namesEndpointAndCause() throws Exception {
    String endpoint = ScriptedServer.deadEndpoint();
    try (RpcClient client = RpcClient.of(endpoint)) {
      assertThat(awaitFailure(client.kv().getStreamed(Get.of("k"))))
          .hasMessage("http://" + endpoint + ": Connection refused");
    }
  }

  @Test
  void serverNeverResponds_callTimesOut_namesEndpoint() throws Exception {
    first.isUnresponsive = true;
    try (RpcClient client =
        RpcClient.builder(first.endpoint()).callTimeout(Duration.ofMillis(100)).build()) {
      assertThat(awaitFailure(client.kv().get("k")))
          .hasMessageStartingWith("http://" + first.endpoint() + ": timed out");
    }
  }
}
