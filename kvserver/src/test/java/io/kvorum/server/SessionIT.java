package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.client.Client;
import io.kvorum.client.Delete;
import io.kvorum.client.Get;
import io.kvorum.client.KeyRange;
import io.kvorum.client.Put;
import io.kvorum.client.Txn;
import io.kvorum.client.coordination.Hold;
import io.kvorum.client.coordination.LostException;
import io.kvorum.client.coordination.Observation;
import io.kvorum.client.coordination.Session;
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
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration TTL = Duration.ofMinutes(10);

  @TempDir private Path directory;
  private ServedMember member;
  private Client client;
  private Session one;
  private Session other;

  @BeforeEach
  void start() throws Exception {
    member = new ServedMember(directory);
    client = Client.of(member.endpoint());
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
    assertThat(future).succeedsWithin(PATIENCE);
    return future.join();
  }

  /// Joins the queue and waits until the key exists.
  private CompletableFuture<Hold> queued(Session session) throws InterruptedException {
    long before = waiting();
    CompletableFuture<Hold> turn = session.lock("shared");
    awaitWaiting(before + 1);
    return turn;
  }

  private long waiting() {
    return client.kv().get(Get.prefix("shared/").countOnly()).join().getCount();
  }

  private void awaitWaiting(long count) throws InterruptedException {
    long begunNanos = System.nanoTime();
    while (waiting() != count) {
      assertThat(System.nanoTime() - begunNanos).isLessThan(PATIENCE.toNanos());
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }

  @Test
  void placesInTheQueue_ofTwoSessions_getTheLockInOrderWithGrowingTokens() throws Exception {
    List<CompletableFuture<Hold>> turns = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      turns.add(queued(i % 2 == 0 ? one : other));
    }

    long last = 0;
    for (int i = 0; i < turns.size(); i++) {
      Hold hold = result(turns.get(i));
      assertThat(hold.isHeld()).isTrue();
      assertThat(hold.token()).isGreaterThan(last);
      assertThat(turns.subList(i + 1, turns.size())).noneMatch(CompletableFuture::isDone);
      last = hold.token();
      hold.close();
      awaitWaiting(turns.size() - i - 1);
      assertThat(hold.isHeld()).isFalse();
    }
  }

  @Test
  void lockThatOthersHave_awaitedForATime_isGivenUp() throws Exception {
    Hold held = result(one.lock("shared"));
    CompletableFuture<Hold> sameSession = queued(one);

    assertThat(other.lock("shared").orTimeout(1, TimeUnit.MILLISECONDS))
        .failsWithin(PATIENCE)
        .withThrowableThat()
        .withCauseInstanceOf(TimeoutException.class);

    awaitWaiting(2);
    assertThat(held.isHeld()).isTrue();
    assertThat(sameSession).isNotDone();
  }

  /// The waiter behind it must stop waiting on it, but must not acquire the lock.
  @Test
  void placeGivenUp_betweenTwoOthers_changesNothingForThem() throws Exception {
    Hold first = result(one.lock("shared"));
    CompletableFuture<Hold> second = queued(other);
    CompletableFuture<Hold> third = queued(one);

    second.cancel(false);
    awaitWaiting(2);
    assertThat(third).isNotDone();
    first.close();

    assertThat(result(third).isHeld()).isTrue();
  }

  @Test
  void keyDeletedBySomebody_holderAndWaiterAreTold() throws Exception {
    Hold held = result(one.lock("shared"));
    CompletableFuture<Hold> waiting = queued(other);

    var _ = client.kv().delete(Delete.prefix("shared/")).join();

    assertThat(result(held.lost())).hasMessageContaining("deleted");
    assertThat(held.isHeld()).isFalse();
    assertThat(waiting)
        .failsWithin(PATIENCE)
        .withThrowableThat()
        .withCauseInstanceOf(LostException.class);
    assertThat(held.proclaim(ByteString.EMPTY)).failsWithin(PATIENCE);
  }

  @Test
  void leaseRevoked_holderIsTold_andTheLockIsFree() throws Exception {
    Hold held = result(one.lock("shared"));

    var _ = client.lease().revoke(one.lease()).join();

    assertThat(result(held.lost())).isNotNull();
    assertThat(result(other.lock("shared")).token()).isGreaterThan(held.token());
  }

  @Test
  void sessionClosed_itsLocksAreFreeWhenItReturns() throws Exception {
    Hold held = result(one.lock("shared"));
    CompletableFuture<Hold> waiting = queued(one);

    one.close();

    assertThat(held.isHeld()).isFalse();
    assertThat(waiting()).isZero();
    assertThat(waiting).failsWithin(PATIENCE);
    assertThat(one.lock("shared"))
        .failsWithin(PATIENCE)
        .withThrowableThat()
        .withCauseInstanceOf(LostException.class);
  }

  @Test
  void transactionWithTheGuard_takesEffectOnlyWhileTheLockIsHeld() throws Exception {
    Hold held = result(one.lock("shared"));
    Txn guarded = Txn.when(held.guard()).then(Put.of("result", "1"));

    assertThat(client.kv().txn(guarded).join().getSucceeded()).isTrue();
    held.close();
    awaitWaiting(0);
    assertThat(client.kv().txn(guarded).join().getSucceeded()).isFalse();
  }

  @Test
  void observer_ofAnElection_hearsOfEveryLeaderAndValueHoweverLateItAsks() throws Exception {
    Observation observation = new Observation(client, "shared");
    assertThat(result(observation.next()).getKvsList()).isEmpty();
    List<String> expected = new ArrayList<>();
    for (int term = 0; term < 10; term++) {
      Session session = term % 2 == 0 ? one : other;
      try (Hold office = result(session.campaign("shared", "leader " + term))) {
        var _ = result(office.proclaim(ByteString.copyFromUtf8("still " + term)));
      }
      awaitWaiting(0);
      expected.addAll(List.of("leader " + term, "still " + term, "nobody"));
    }

    List<String> heard = new ArrayList<>();
    for (int i = 0; i < expected.size(); i++) {
      RangeResponse next = result(observation.next());
      heard.add(next.getKvsCount() == 0 ? "nobody" : next.getKvs(0).getValue().toStringUtf8());
    }

    assertThat(heard).isEqualTo(expected);
  }

  /// The observer subscribes before there is a leader.
  @Test
  void observer_waitingForALeader_hearsOfIt() throws Exception {
    Observation observation = new Observation(client, "shared");
    assertThat(result(observation.next()).getKvsList()).isEmpty();
    CompletableFuture<RangeResponse> next = observation.next();

    Hold office = result(one.campaign("shared", "first"));

    assertThat(result(next).getKvs(0).getCreateRevision()).isEqualTo(office.token());
  }

  /// Other clients can also write keys in the queue.
  @Test
  void keyThatAnotherProgramHasCreated_isRespected() throws Exception {
    var _ = client.kv().put("shared/somebody", "").join();

    CompletableFuture<Hold> waiting = queued(one);
    assertThat(waiting).isNotDone();
    var _ = client.kv().delete(Delete.of(KeyRange.key("shared/somebody"))).join();

    assertThat(result(waiting).isHeld()).isTrue();
  }
}
