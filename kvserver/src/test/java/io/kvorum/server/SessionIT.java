package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.coordination.LeaderObserver;
import io.kvorum.client.core.coordination.LockHandle;
import io.kvorum.client.core.coordination.LockLostException;
import io.kvorum.client.core.coordination.Session;
import io.kvorum.proto.etcd.RangeResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the Java client's locks and elections against a real member.
class SessionIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration TTL = Duration.ofMinutes(10);

  @TempDir private Path directory;
  private RunningMember member;
  private RpcClient client;
  private Session one;
  private Session other;

  @BeforeEach
  void start() throws Exception {
    member = new RunningMember(directory);
    client = RpcClient.of(member.endpoint());
    one = Session.open(client, TTL).join();
    other = Session.open(client, TTL).join();
  }

  @AfterEach
  void stop() {
    one.close();
    other.close();
    client.close();
    member.close();
  }

  private static <T> T result(CompletableFuture<T> future) {
    assertThat(future).succeedsWithin(TIMEOUT);
    return future.join();
  }

  /// Joins the queue and waits until the key exists.
  private CompletableFuture<LockHandle> enqueue(Session session) throws InterruptedException {
    long before = queueLength();
    CompletableFuture<LockHandle> acquisition = session.lock("shared");
    awaitQueueLength(before + 1);
    return acquisition;
  }

  private long queueLength() {
    return client.kv().get(Get.prefix("shared/").countOnly()).join().getCount();
  }

  private void awaitQueueLength(long count) throws InterruptedException {
    long startNanos = System.nanoTime();
    while (queueLength() != count) {
      assertThat(System.nanoTime() - startNanos).isLessThan(TIMEOUT.toNanos());
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }

  @Test
  void waitersFromTwoSessions_acquireInOrderWithIncreasingTokens() throws Exception {
    List<CompletableFuture<LockHandle>> acquisitions = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      acquisitions.add(enqueue(i % 2 == 0 ? one : other));
    }

    long last = 0;
    for (int i = 0; i < acquisitions.size(); i++) {
      LockHandle lockHandle = result(acquisitions.get(i));
      assertThat(lockHandle.isHeld()).isTrue();
      assertThat(lockHandle.fencingToken()).isGreaterThan(last);
      assertThat(acquisitions.subList(i + 1, acquisitions.size()))
          .noneMatch(CompletableFuture::isDone);
      last = lockHandle.fencingToken();
      lockHandle.close();
      awaitQueueLength(acquisitions.size() - i - 1);
      assertThat(lockHandle.isHeld()).isFalse();
    }
  }

  @Test
  void heldLock_acquireWithTimeout_timesOut() throws Exception {
    LockHandle held = result(one.lock("shared"));
    CompletableFuture<LockHandle> sameSession = enqueue(one);

    assertThat(other.lock("shared").orTimeout(1, TimeUnit.MILLISECONDS))
        .failsWithin(TIMEOUT)
        .withThrowableThat()
        .withCauseInstanceOf(TimeoutException.class);

    awaitQueueLength(2);
    assertThat(held.isHeld()).isTrue();
    assertThat(sameSession).isNotDone();
  }

  /// The waiter behind it must stop waiting on it, but must not acquire the lock.
  @Test
  void middleWaiterCanceled_doesNotAffectOthers() throws Exception {
    LockHandle first = result(one.lock("shared"));
    CompletableFuture<LockHandle> second = enqueue(other);
    CompletableFuture<LockHandle> third = enqueue(one);

    second.cancel(false);
    awaitQueueLength(2);
    assertThat(third).isNotDone();
    first.close();

    assertThat(result(third).isHeld()).isTrue();
  }

  @Test
  void keyDeletedExternally_holderAndWaiterAreNotified() throws Exception {
    LockHandle held = result(one.lock("shared"));
    CompletableFuture<LockHandle> queueLength = enqueue(other);

    var _ = client.kv().delete(Delete.prefix("shared/")).join();

    assertThat(result(held.lost())).hasMessageContaining("deleted");
    assertThat(held.isHeld()).isFalse();
    assertThat(queueLength)
        .failsWithin(TIMEOUT)
        .withThrowableThat()
        .withCauseInstanceOf(LockLostException.class);
    assertThat(held.proclaim(ByteString.EMPTY)).failsWithin(TIMEOUT);
  }

  @Test
  void leaseRevoked_holderIsNotifiedAndLockIsReleased() throws Exception {
    LockHandle held = result(one.lock("shared"));

    var _ = client.lease().revoke(one.lease()).join();

    assertThat(result(held.lost())).isNotNull();
    assertThat(result(other.lock("shared")).fencingToken()).isGreaterThan(held.fencingToken());
  }

  @Test
  void sessionClosed_releasesLocksBeforeReturning() throws Exception {
    LockHandle held = result(one.lock("shared"));
    CompletableFuture<LockHandle> queueLength = enqueue(one);

    one.close();

    assertThat(held.isHeld()).isFalse();
    assertThat(queueLength()).isZero();
    assertThat(queueLength).failsWithin(TIMEOUT);
    assertThat(one.lock("shared"))
        .failsWithin(TIMEOUT)
        .withThrowableThat()
        .withCauseInstanceOf(LockLostException.class);
  }

  @Test
  void guardedTransaction_succeedsOnlyWhileLockIsHeld() throws Exception {
    LockHandle held = result(one.lock("shared"));
    Txn guarded = Txn.when(held.guard()).then(Put.of("result", "1"));

    assertThat(client.kv().txn(guarded).join().getSucceeded()).isTrue();
    held.close();
    awaitQueueLength(0);
    assertThat(client.kv().txn(guarded).join().getSucceeded()).isFalse();
  }

  @Test
  void slowElectionObserver_seesEveryLeaderAndValue() throws Exception {
    LeaderObserver leaderObserver = new LeaderObserver(client, "shared");
    assertThat(result(leaderObserver.next()).getKvsList()).isEmpty();
    List<String> expected = new ArrayList<>();
    for (int term = 0; term < 10; term++) {
      Session session = term % 2 == 0 ? one : other;
      try (LockHandle electionName = result(session.campaign("shared", "leader " + term))) {
        var _ = result(electionName.proclaim(ByteString.copyFromUtf8("still " + term)));
      }
      awaitQueueLength(0);
      expected.addAll(List.of("leader " + term, "still " + term, "nobody"));
    }

    List<String> observed = new ArrayList<>();
    for (int i = 0; i < expected.size(); i++) {
      RangeResponse next = result(leaderObserver.next());
      observed.add(next.getKvsCount() == 0 ? "nobody" : next.getKvs(0).getValue().toStringUtf8());
    }

    assertThat(observed).isEqualTo(expected);
  }

  /// The observer subscribes before there is a leader.
  @Test
  void observer_waitingForLeader_isNotified() throws Exception {
    LeaderObserver leaderObserver = new LeaderObserver(client, "shared");
    assertThat(result(leaderObserver.next()).getKvsList()).isEmpty();
    CompletableFuture<RangeResponse> next = leaderObserver.next();

    LockHandle electionName = result(one.campaign("shared", "first"));

    assertThat(result(next).getKvs(0).getCreateRevision()).isEqualTo(electionName.fencingToken());
  }

  /// Other clients can also write keys in the queue.
  @Test
  void keyCreatedByAnotherClient_isRespected() throws Exception {
    var _ = client.kv().put("shared/somebody", "").join();

    CompletableFuture<LockHandle> queueLength = enqueue(one);
    assertThat(queueLength).isNotDone();
    var _ = client.kv().delete(Delete.of(RequestRange.key("shared/somebody"))).join();

    assertThat(result(queueLength).isHeld()).isTrue();
  }
}
