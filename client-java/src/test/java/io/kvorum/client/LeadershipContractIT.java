package io.kvorum.client;

import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.awaitDone;
import static io.kvorum.client.RecordingListener.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.proxy.TcpProxy;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/// Elections behave the same on Kvorum and on etcd.
@Tag("slow")
class LeadershipContractIT {
  private static final LeaderTask UNTIL_INTERRUPTED = leadership -> new CountDownLatch(1).await();

  private TestNamespace namespace;
  private KvorumClient client;
  private KvorumClient other;

  @BeforeEach
  void connect(TestNamespace namespace) {
    this.namespace = namespace;
    client = newClient(namespace.endpoint(), Duration.ofHours(1));
    other = newClient(namespace.endpoint(), Duration.ofHours(1));
  }

  private KvorumClient newClient(URI endpoint, Duration sessionTtl) {
    return namespace.connect(
        endpoint, builder -> builder.namespace(namespace.prefix()).sessionTtl(sessionTtl));
  }

  private static Permit awaitTerm(Leadership candidate) {
    return eventually().until(candidate::permit, Optional::isPresent).orElseThrow();
  }

  @ContractTest
  void twoCandidates_leaderClosed_resignsAndTheOtherLeads() {
    Leadership first = client.lead("e", "first", UNTIL_INTERRUPTED);
    awaitTerm(first);
    List<Optional<String>> seen = new CopyOnWriteArrayList<>();
    Leadership second = other.lead("e", "second", leadership -> seen.add(other.getLeader("e")));
    eventually().until(() -> other.countPrefix("e/") == 2);
    assertThat(second.isLeader()).isFalse();

    first.close();

    assertThat(first.isLeader()).isFalse();
    awaitDone(first);
    awaitDone(second);
    assertThat(seen).containsExactly(Optional.of("second"));
    assertThat(other.getLeader("e")).isEmpty();
  }

  @ContractTest
  void waitingCandidate_closed_leavesTheQueue() {
    awaitTerm(other.campaign("e", ""));
    Leadership waiting = client.campaign("e", "");
    eventually().until(() -> other.countPrefix("e/") == 2);

    waiting.close();

    awaitDone(waiting);
    eventually().until(() -> other.countPrefix("e/") == 1);
  }

  @ContractTest
  void listener_termsEnd_isToldBeforeTheLeaderResigns() throws Exception {
    BlockingQueue<String> calls = new LinkedBlockingQueue<>();
    Leadership candidate =
        client.campaign(
            "e",
            "me",
            new LeadershipListener() {
              @Override
              public void onElected(Permit leadership) {
                calls.add("elected");
              }

              @Override
              public void onRevoked() {
                calls.add("revoked while " + other.getLeader("e").orElse("nobody") + " leads");
              }
            });

    assertThat(calls.take()).isEqualTo("elected");
    other.deletePrefix("e/");
    assertThat(calls.take()).isEqualTo("revoked while nobody leads");
    assertThat(calls.take()).isEqualTo("elected");
    awaitTerm(candidate).close();
    assertThat(calls.take()).isEqualTo("revoked while me leads");
    assertThat(calls.take()).isEqualTo("elected");
    candidate.close();
    assertThat(calls).containsExactly("revoked while me leads");
  }

  @ContractTest
  void task_throws_isLoggedAndRunsInANewTerm() {
    IOException cause = new IOException("disk full");
    List<Long> tokens = new CopyOnWriteArrayList<>();
    LeaderTask task =
        leadership -> {
          tokens.add(leadership.fencingToken());
          if (tokens.size() == 1) {
            throw cause;
          }
        };

    try (RecordingLog log = new RecordingLog(namespace.prefix())) {
      awaitDone(client.lead("e", "", task));

      assertThat(log.warnings).extracting(LogRecord::getThrown).containsExactly(cause);
    }
    assertThat(tokens).hasSize(2).doesNotHaveDuplicates();
  }

  @ContractTest
  void leader_fencedWriteFails_campaignsAgain() {
    AtomicInteger terms = new AtomicInteger();
    LeaderTask task =
        leadership -> {
          if (terms.incrementAndGet() == 1) {
            other.deletePrefix("e/");
          }
          client.fencedBy(leadership).put("term", terms.toString());
        };

    awaitDone(client.lead("e", "", task));

    assertThat(other.get("term").orElseThrow().value()).isEqualTo("2");
  }

  @ContractTest
  void leader_clientClosed_endsQuietly() {
    try (RecordingLog log = new RecordingLog(namespace.prefix())) {
      Leadership leader = client.lead("e", "", UNTIL_INTERRUPTED);
      awaitTerm(leader);
      Leadership waiting = client.campaign("e", "");
      eventually().until(() -> other.countPrefix("e/") == 2);

      client.close();

      awaitDone(leader);
      awaitDone(waiting);
      assertThat(log.warnings).isEmpty();
    }
    eventually().until(() -> other.countPrefix("e/") == 0);
  }

  @ContractTest
  void deposedTask_ignoresItsInterrupt_isLoggedAndDelaysTheNextTerm() {
    CompletableFuture<Boolean> exit = new CompletableFuture<>();
    AtomicInteger starts = new AtomicInteger();
    LeaderTask stubborn =
        leadership -> {
          starts.incrementAndGet();
          exit.join();
        };
    try (RecordingLog log = new RecordingLog(namespace.prefix())) {
      Leadership candidate = client.lead("e", "", stubborn);
      eventually().until(() -> starts.get() == 1);

      other.deletePrefix("e/");

      eventually().until(() -> !log.warnings.isEmpty());
      assertThat(log.warnings.get(0).getThrown()).hasStackTraceContaining(getClass().getName());
      assertThat(candidate.isLeader()).isFalse();
      assertThat(other.countPrefix("e/")).isZero();
      assertThat(starts).hasValue(1);
    } finally {
      exit.complete(true);
    }
    eventually().until(() -> starts.get() == 2);
  }

  /// A new Raft leader extends every lease. A second keep-alive stands in for that, so that the old
  /// term ends only if the client revokes its lease.
  @ContractTest
  void outageOutlastsTheSession_clusterStillHasIt_nextTermStarts() throws IOException {
    TcpProxy proxy = namespace.startProxy(namespace.endpoint());
    Leadership candidate = newClient(proxy.url(), Duration.ofSeconds(2)).campaign("e", "");
    Permit first = awaitTerm(candidate);
    RpcClient keeper = ((DefaultKvorumClient) other).runtime.rpc();
    keeper.lease().keepAlive(first.leaseId().orElseThrow(), TIMEOUT);
    proxy.freeze();
    assertThat(first.lost()).succeedsWithin(TIMEOUT);

    proxy.redirect(namespace.endpoint());
    proxy.heal();

    assertThat(awaitTerm(candidate).fencingToken()).isGreaterThan(first.fencingToken());
  }
}
