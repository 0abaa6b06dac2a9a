package io.kvorum.client;

import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.eventually;
import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestUser;
import io.kvorum.testkit.KvorumTest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// What operators do to a running cluster. `HealingIT` combines these steps at random.
@Tag("slow")
@KvorumTest(rootPassword = "secret")
class RoutineWorkIT {
  /// No lease expires in a test, so only the client can have repaired what is wrong.
  private static final Duration TTL = Duration.ofHours(1);

  private final TestCluster kvorum;
  private final List<KvorumClient> clients = new ArrayList<>();
  private TestUser user;
  private KvorumClient root;
  private KvorumClient service;

  RoutineWorkIT(TestCluster kvorum) {
    this.kvorum = kvorum;
  }

  @BeforeEach
  void connect() {
    user = kvorum.addUser("service", "first");
    user.grant("app/");
    root = connect("root", "secret");
    service = connect("service", "first");
  }

  private KvorumClient connect(String name, String password) {
    KvorumClient client =
        KvorumClient.builder(kvorum.endpoints())
            .credentials(name, password)
            .allowPlaintextCredentials()
            .namespace("app/")
            .sessionTtl(TTL)
            .timeout(TIMEOUT)
            .build();
    clients.add(client);
    return client;
  }

  @AfterEach
  void close() {
    clients.forEach(KvorumClient::close);
  }

  @Test
  void permission_revokedAndGranted_cacheWatchAndElectionRecover() {
    recoverFrom(() -> user.revoke("app/"), () -> user.grant("app/"));
  }

  @Test
  void password_changedAndChangedBack_cacheWatchAndElectionRecover() {
    recoverFrom(() -> user.changePassword("second"), () -> user.changePassword("first"));
  }

  private void recoverFrom(Runnable deny, Runnable allow) {
    Cache<String, String> cache = service.cacheKey("color");
    cache.awaitSynced(TIMEOUT);
    RecordingListener<String> watch = new RecordingListener<>();
    service.watchKey("color", watch);
    Leadership rival = root.campaign("election", "rival");
    eventually().until(rival::isLeader);
    Leadership candidate = service.campaign("election", "service");
    eventually().until(() -> root.countPrefix("election/") == 2);

    deny.run();
    eventually().until(() -> !cache.isSynced());
    root.put("color", "red");
    rival.close();
    allow.run();

    eventually().until(() -> cache.get("color").isPresent() && cache.isSynced());
    watch.awaitEvents("color=red");
    eventually().until(candidate::isLeader);
  }

  @Test
  void lock_releasedWithoutPermission_isFreeOnceItIsBack() {
    Permit lock = service.tryLock("lock", ZERO).orElseThrow();

    user.revoke("app/");
    lock.close();
    user.grant("app/");

    assertThat(root.tryLock("lock", TIMEOUT)).isPresent();
  }

  @Test
  void durablePermit_deletedWhileDenied_isLost() {
    Permit permit = service.getSemaphore("restarts", 1).tryAcquireDurable("a", ZERO).orElseThrow();

    user.revoke("app/");
    root.getSemaphore("restarts", 1).releaseDurable("a");
    user.grant("app/");

    eventually().until(() -> !permit.isHeld());
  }

  @Test
  void replicaMoved_earlierBackupRestored_takesItsKeyBack() {
    Registration<String> predecessor = root.register("services/a", "old address", TTL);
    Path backup = kvorum.backup();
    predecessor.close();
    service.register("services/a", "new address", TTL);

    kvorum.restore(backup);

    eventually().until(() -> root.get("services/a").orElseThrow().value().equals("new address"));
  }

  @Test
  void lockReleased_earlierBackupRestored_isFreeAgain() {
    Permit lock = service.tryLock("lock", ZERO).orElseThrow();
    Path backup = kvorum.backup();
    lock.close();

    kvorum.restore(backup);

    assertThat(root.tryLock("lock", TIMEOUT)).isPresent();
  }

  @Test
  void lockAcquiredAgain_earlierBackupRestored_isLostAndFree() {
    Permit first = service.tryLock("lock", ZERO).orElseThrow();
    Path backup = kvorum.backup();
    first.close();
    Permit second = service.tryLock("lock", ZERO).orElseThrow();

    kvorum.restore(backup);

    assertThat(root.tryLock("lock", TIMEOUT)).isPresent();
    eventually().until(() -> !second.isHeld());
  }
}
