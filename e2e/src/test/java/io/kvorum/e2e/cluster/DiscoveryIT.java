package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.cluster.NameServer.Target;
import io.kvorum.proto.etcd.MemberListRequest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Bootstraps a cluster without a static member list. The members discover each other through DNS
/// or another cluster.
@Tag("full")
class DiscoveryIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String DOMAIN = "kvorum.test";
  private static final String HTTP_SRV_NAME = "_etcd-server._tcp." + DOMAIN;
  private static final String HTTPS_SRV_NAME = "_etcd-server-ssl._tcp." + DOMAIN;

  @TempDir private Path directory;
  private Cluster cluster;
  private List<ClusterMember> members;

  @BeforeEach
  void createCluster() throws IOException {
    cluster = Cluster.builder(directory).discovery().build();
    members = cluster.members();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void assertOneCluster(List<String> peerUrls) throws IOException {
    cluster.start();
    for (ClusterMember member : members) {
      assertThat(
              member.cluster().memberList(MemberListRequest.getDefaultInstance()).getMembersList())
          .flatExtracting(known -> known.getPeerURLsList())
          .containsExactlyInAnyOrderElementsOf(peerUrls);
    }
    try (RpcClient first = RpcClient.of(members.getFirst().endpoint());
        RpcClient last = RpcClient.of(members.getLast().endpoint())) {
      first.kv().put("k", "v").join();
      assertThat(last.kv().get("k").join().getCount()).isOne();
    }
  }

  private void restartLast() throws IOException {

    members.getLast().restart();
  }

  private static void assertStartFails(ClusterMember member, String text, String... flags)
      throws Exception {
    member.start(flags);
    assertThat(member.process().awaitExit(TIMEOUT)).isEqualTo(1);
    assertThat(member.logFile()).content().contains("discovery failed", text);
  }

  private static Target targetOf(ClusterMember member) {
    return new Target("localhost", URI.create(member.peerUrl()).getPort());
  }

  private void discoverThrough(NameServer dns) throws IOException {
    List<String> command =
        new ArrayList<>(List.of("env", "JDK_JAVA_OPTIONS=-Djava.naming.provider.url=" + dns.url()));
    command.addAll(ServerKind.KVORUM.command());
    for (ClusterMember member : members) {
      member.setCommand(command);
      member.addFlags("--discovery-srv=" + DOMAIN);
    }
  }

  @Test
  void srvRecords_listInitialMembers_andAreNotQueriedOnRestart() throws Exception {
    try (NameServer dns = NameServer.start()) {
      dns.put(HTTP_SRV_NAME, members.stream().map(DiscoveryIT::targetOf).toList());
      discoverThrough(dns);
      assertOneCluster(
          members.stream()
              .map(member -> member.peerUrl().replace("127.0.0.1", "localhost"))
              .toList());
    }
    restartLast();
  }

  @Test
  void srvRecords_missingLocalMember_areRejected() throws Exception {
    try (NameServer dns = NameServer.start()) {
      dns.put(HTTP_SRV_NAME, List.of(targetOf(members.get(0))));
      dns.put(HTTPS_SRV_NAME, List.of(targetOf(members.get(1))));
      dns.put("_etcd-server-a._tcp." + DOMAIN, List.of(targetOf(members.get(1))));
      discoverThrough(dns);

      assertStartFails(members.get(2), "cannot find local etcd member \\\"n3\\\" in SRV records");
      assertStartFails(
          members.get(1),
          "from DNS for _etcd-server-ssl has scheme mismatch with expected peer "
              + members.get(1).peerUrl());
      assertStartFails(
          members.get(0),
          "error querying DNS SRV records for _etcd-server-no-such-name",
          "--discovery-srv-name=no-such-name");
    }
  }

  @ParameterizedTest
  @EnumSource
  void discoveryService_bootstrapsInitialMembers_andRejectsExtraOnes(ServerKind kind)
      throws Exception {
    if (kind == ServerKind.ETCD) {
      OptionalProgram.ETCD.require();
    }
    Path home = Files.createDirectory(directory.resolve("service"));
    try (ServerProcess service = ServerProcess.start(kind.command(), home)) {
      putSize(service, "unused", "3");
      putSize(service, "broken", "three");
      String[] flags = flags(service, "unused");
      members.forEach(member -> member.addFlags(flags));
      assertOneCluster(members.stream().map(ClusterMember::peerUrl).toList());

      assertRejected("n7", flags, "failed to join discovery cluster (discovery: cluster is full)");
      assertRejected("n8", flags(service, "unknown"), "discovery: size key not found");
      assertRejected("n9", flags(service, "broken"), "discovery: size key is bad");
    }
    restartLast();
  }

  private static void putSize(ServerProcess service, String token, String size) {
    try (RpcClient client = RpcClient.of(service.endpoint())) {
      client.kv().put("/_etcd/registry/" + token + "/_config/size", size).join();
    }
  }

  private static String[] flags(ServerProcess service, String token) {
    return new String[] {
      "--discovery-token=" + token, "--discovery-endpoints=http://" + service.endpoint()
    };
  }

  private void assertRejected(String name, String[] flags, String text) throws Exception {
    ClusterMember member = cluster.newMember(name);
    assertStartFails(member, text, flags);
    assertThat(member.logFile()).content().contains("discovery token was already used");
  }
}
