package io.kvorum.e2e.clients;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.google.protobuf.ByteString;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.etcd.Member;
import io.kvorum.testcontainers.KvorumContainer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.Network;
import org.testcontainers.lifecycle.Startables;

/// Runs the image in a container engine, as users do.
@Tag("full")
class ContainersIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final long SMALL_MEMORY_BYTES = 256L << 20;
  private static final int PUTS_IN_FLIGHT = 64;

  @TempDir Path directory;

  @BeforeAll
  static void requireEngineAndImage() {
    assumeTrue(DockerClientFactory.instance().isDockerAvailable(), "needs a container engine");
    assumeTrue(hasImage(), "needs the image: deploy/image/build");
  }

  private static boolean hasImage() {
    try {
      String name = KvorumContainer.IMAGE.asCanonicalNameString();
      var _ = DockerClientFactory.instance().client().inspectImageCmd(name).exec();
      return true;
    } catch (NotFoundException e) {
      return false;
    }
  }

  @Test
  void defaultContainer_started_acceptsWrites() {
    try (KvorumContainer kvorum = new KvorumContainer()) {
      kvorum.start();
      try (KvorumClient client = KvorumClient.connect(kvorum.endpoint())) {
        client.put("greeting", "hello");
      }
    }
  }

  @Test
  void threeMembers_failingOneAtATime_stayAvailableAndRecover() throws Exception {
    try (Network network = Network.newNetwork()) {
      List<KvorumContainer> members = KvorumContainer.cluster(network, List.of("n1", "n2", "n3"));
      try {
        Startables.deepStart(members).join();
        failOneAtATime(network, members);
      } finally {
        members.forEach(KvorumContainer::stop);
      }
    }
  }

  private void failOneAtATime(Network network, List<KvorumContainer> members) throws Exception {
    KvorumContainer first = members.get(0);
    KvorumContainer second = members.get(1);
    KvorumContainer third = members.get(2);
    DockerClient engine = first.getDockerClient();

    engine.killContainerCmd(first.getContainerId()).exec();
    put("killed", second, third);
    engine.startContainerCmd(first.getContainerId()).exec();
    awaitKey("killed", first);

    engine.pauseContainerCmd(second.getContainerId()).exec();
    put("paused", first, third);
    engine.unpauseContainerCmd(second.getContainerId()).exec();
    awaitKey("paused", second);

    disconnect(engine, network, third);
    put("cut off", first, second);
    connect(engine, network, third, "n3");
    awaitKey("cut off", third);

    third.stop(); // this also deletes its data
    removeMember("n3", first);
    try (KvorumContainer replacement =
        new KvorumContainer()
            .asMember(
                network,
                "n3",
                "--join="
                    + KvorumContainer.clientUrl("n1")
                    + ","
                    + KvorumContainer.clientUrl("n2"))) {
      put("wiped", first, second);
      replacement.start();
      awaitKey("wiped", replacement);
      awaitVoters(3, first);
      runClientsInThreeLanguages(replacement);
    }
  }

  private static void disconnect(DockerClient engine, Network network, KvorumContainer member) {
    engine
        .disconnectFromNetworkCmd()
        .withNetworkId(network.getId())
        .withContainerId(member.getContainerId())
        .exec();
  }

  private static void connect(
      DockerClient engine, Network network, KvorumContainer member, String name) {
    engine
        .connectToNetworkCmd()
        .withNetworkId(network.getId())
        .withContainerId(member.getContainerId())
        .withContainerNetwork(new ContainerNetwork().withAliases(name))
        .exec();
  }

  private static RpcClient client(KvorumContainer... members) {
    String[] endpoints = new String[members.length];
    for (int i = 0; i < members.length; i++) {
      endpoints[i] = members[i].endpoint();
    }
    return RpcClient.builder(endpoints).callTimeout(TIMEOUT).build();
  }

  /// Writes through each member. A write lost to a leader failure is retried.
  private static void put(String key, KvorumContainer... members) {
    for (KvorumContainer member : members) {
      try (RpcClient client = client(member)) {
        putWithRetry(client, key);
      }
    }
  }

  private static void putWithRetry(RpcClient client, String key) {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      try {
        var _ = client.kv().put(key, "value").join();
        return;
      } catch (CompletionException lost) {
        if (System.nanoTime() > deadlineNanos) {
          throw lost;
        }
      }
    }
  }

  /// Waits until a member serves linearizable reads again.
  private static void awaitKey(String key, KvorumContainer member) {
    try (RpcClient client = client(member)) {
      assertThat(client.kv().get(key).join().getCount()).as(key).isOne();
    }
  }

  private static void removeMember(String name, KvorumContainer member) {
    try (RpcClient client = client(member)) {
      Member gone =
          client.members().list().join().getMembersList().stream()
              .filter(each -> each.getName().equals(name))
              .findFirst()
              .orElseThrow();
      var _ = client.members().remove(gone.getID()).join();
    }
  }

  private static void awaitVoters(int count, KvorumContainer member) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    try (RpcClient client = client(member)) {
      while (voters(client) < count) {
        assertThat(System.nanoTime()).isLessThan(deadlineNanos);
        TimeUnit.MILLISECONDS.sleep(100);
      }
    }
  }

  private static long voters(RpcClient client) {
    return client.members().list().join().getMembersList().stream()
        .filter(each -> !each.getIsLearner())
        .count();
  }

  private void runClientsInThreeLanguages(KvorumContainer member) throws Exception {
    GeneratedStubs stubs = new GeneratedStubs(Files.createDirectory(directory.resolve("stubs")));
    stubs.runPythonClient(member.endpoint());
    stubs.runGoClient(member.endpoint());
    put("from Java", member);
  }

  /// The kernel kills a process that exceeds its container's memory limit.
  @Test
  void manyKeys_writtenWithLowMemoryLimit_areAllPresent() throws Exception {
    int keys = 200_000;
    byte[] value = new byte[1024];
    try (KvorumContainer member =
        new KvorumContainer()
            .withCreateContainerCmdModifier(
                create -> requireNonNull(create.getHostConfig()).withMemory(SMALL_MEMORY_BYTES))) {
      member.start();
      try (RpcClient client = client(member)) {
        Semaphore permits = new Semaphore(PUTS_IN_FLIGHT);
        for (int key = 0; key < keys; key++) {
          permits.acquire();
          ByteString name = ByteString.copyFromUtf8("key/" + key);
          var _ =
              client
                  .kv()
                  .put(Put.of(name, ByteString.copyFrom(value)))
                  .whenComplete((_, _) -> permits.release());
        }
        permits.acquire(PUTS_IN_FLIGHT);

        assertThat(client.kv().get(Get.prefix("key/").countOnly()).join().getCount())
            .isEqualTo(keys);
      }
      assertThat(member.getCurrentContainerInfo().getState().getOOMKilled()).isFalse();
    }
  }
}
