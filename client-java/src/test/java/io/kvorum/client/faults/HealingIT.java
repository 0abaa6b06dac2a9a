package io.kvorum.client.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ClientBuilder;
import io.kvorum.client.ClientException;
import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCertificate;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.embedded.TestUser;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/// Runs two [Replica]s through a random sequence of faults, changes of their credentials, rotations
/// of the CA, and restores. Once that has ended, every long-lived object must agree with the store.
/// While their access is denied, those that follow the store must say that they are stale.
///
/// `-Dkvorum.seed` selects the first sequence, but not its timing. `-Dkvorum.healing.seeds` sets
/// how many there are, and `-Dkvorum.healing.threads` how many run at once.
@Tag("slow")
class HealingIT {
  private static final long FIRST_SEED = Long.getLong("kvorum.seed", 1);
  private static final int SEEDS =
      Integer.getInteger("kvorum.healing.seeds", Boolean.getBoolean("kvorum.exhaustive") ? 40 : 2);
  private static final int THREADS = Integer.getInteger("kvorum.healing.threads", 2);
  private static final int STEPS = 12;

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void longLivedObjects_afterAnySequence_agreeWithTheStore() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      List<Future<?>> runs =
          LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS)
              .<Future<?>>mapToObj(seed -> threads.submit(() -> run(seed)))
              .toList();
      Assertions.assertAll(runs.stream().<Executable>map(run -> run::get));
    } finally {
      threads.shutdownNow();
    }
  }

  private static boolean run(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Step> steps = new ArrayList<>();
    try (TestCluster kvorum =
            TestCluster.builder()
                .members(random.nextInt(3) == 0 ? 3 : 1)
                .clientCertificates()
                .rootPassword("secret")
                .start();
        Scenario scenario = new Scenario(kvorum, random)) {
      for (int i = 0; i < STEPS; i++) {
        Step step = Step.values()[random.nextInt(Step.values().length)];
        steps.add(step);
        scenario.take(step);
      }
      scenario.repairAndVerify();
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError("seed " + seed + " failed after " + steps + ": " + e, e);
    }
    System.out.println("seed " + seed + " passed: " + steps);
    return true;
  }

  private enum Step {
    WRITE,
    WORK,
    MOVE,
    REVOKE,
    CHANGE_PASSWORD,
    REPAIR_ACCESS,
    ROTATE_CA,
    BACK_UP,
    RESTORE,
    CRASH,
    RESET_CONNECTIONS,
    COMPACT
  }

  private static final class Scenario implements AutoCloseable {
    private final TestCluster kvorum;
    private final SplittableRandom random;
    private final TestUser user;
    private final KvorumClient root;
    private final List<Replica> replicas = new ArrayList<>();
    private final List<Path> backups = new ArrayList<>();

    /// The password that the replicas have.
    private volatile String password = "initial";

    private int counter;

    Scenario(TestCluster kvorum, SplittableRandom random) {
      this.kvorum = kvorum;
      this.random = random;
      user = kvorum.addUser("service", password);
      user.grant("app/");
      root = builder("root").credentials("root", "secret").timeout(Duration.ofMinutes(1)).build();
      for (String name : List.of("a", "b")) {
        replicas.add(newReplica(name));
      }
      replicas.forEach(Replica::work);
      backups.add(kvorum.backup());
    }

    private ClientBuilder builder(String name) {
      TestCertificate identity = kvorum.clientCertificate(name);
      return KvorumClient.builder(kvorum.endpoints())
          .trustedCertificates(kvorum.caCertificate())
          .certificate(identity.certificate(), identity.privateKey())
          .namespace("app/");
    }

    /// A short TTL lets sessions expire during a fault. With a long one, they survive everything.
    private Replica newReplica(String name) {
      Duration ttl = Duration.ofSeconds(random.nextBoolean() ? 2 : 12);
      KvorumClient client =
          builder("service")
              .credentials("service", () -> password)
              .sessionTtl(ttl)
              .timeout(Duration.ofMinutes(1))
              .build();
      return new Replica(client, name, "address " + ++counter, ttl, random.split());
    }

    void take(Step step) {
      int replica = random.nextInt(replicas.size());
      TestMember member = kvorum.members().get(random.nextInt(kvorum.members().size()));
      switch (step) {
        case WRITE -> write();
        case WORK -> replicas.forEach(Replica::work);
        case MOVE -> {
          repairAccess();
          Replica old = replicas.get(replica);
          old.close();
          replicas.set(replica, newReplica(old.name()));
        }
        case REVOKE -> {
          user.revoke("app/");
          awaitStale();
        }
        case CHANGE_PASSWORD -> {
          user.changePassword("unknown " + ++counter);
          awaitStale();
        }
        case REPAIR_ACCESS -> repairAccess();
        case ROTATE_CA -> kvorum.rotateCa();
        case BACK_UP -> backups.add(kvorum.backup());
        case RESTORE -> kvorum.restore(backups.get(random.nextInt(backups.size())));
        case CRASH -> {
          member.crash();
          member.restart();
        }
        case RESET_CONNECTIONS -> member.resetConnections();
        case COMPACT -> kvorum.compact();
      }
    }

    private void write() {
      String key = "config/" + random.nextInt(3);
      String value = random.nextInt(4) == 0 ? null : "value " + ++counter;
      Replica.eventually()
          .ignoreException(ClientException.class)
          .until(() -> {
            root.update(key, old -> value);
            return true;
          });
    }

    private void awaitStale() {
      replicas.forEach(replica -> Replica.eventually().untilAsserted(replica::verifyStale));
    }

    /// A restore can have brought back any earlier password and permission.
    private void repairAccess() {
      password = "password " + ++counter;
      user.changePassword(password);
      user.grant("app/");
    }

    void repairAndVerify() {
      repairAccess();
      write();
      Replica.eventually()
          .ignoreException(ClientException.class)
          .untilAsserted(() -> {
            replicas.forEach(replica -> replica.verify(root));
            assertThat(replicas)
                .filteredOn(Replica::isLeader)
                .map(Replica::name)
                .as("the leaders")
                .containsExactly(root.getLeader("election").orElse("nobody"));
            assertThat(root.countPrefix("election/"))
                .as("the candidates")
                .isEqualTo(replicas.size());
            assertThat(root.scanPrefix("queues/").keys().map(key -> "app/" + key).toList())
                .as("the keys of locks and permits")
                .containsExactlyInAnyOrderElementsOf(
                    replicas.stream().flatMap(Replica::heldKeys).toList());
          });
    }

    @Override
    public void close() {
      replicas.forEach(Replica::close);
      root.close();
    }
  }
}
