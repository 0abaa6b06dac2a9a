package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.Polling;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Kvorum and etcd find the same members under the same resolver configuration. Each zone's SRV
/// record has its own target, so a member's peer URL shows which zone it has used.
class ResolverParityIT {
  private static final List<String> ZONES =
      List.of(
          "etcd.ns.svc.cluster.local",
          "etcd.a.test",
          "etcd.b.test",
          "etcd.a.test.a.test",
          "etcd.a.test.b.test");
  private static final String WORKING = "nameserver 127.0.0.53\n";
  private static final Pattern PEER_URL = Pattern.compile("http://[^\"]*:2380");

  @TempDir Path directory;

  static Stream<Arguments> cases() {
    Stream<Arguments> servers =
        Stream.of(
                "",
                "nameserver ::1",
                "nameserver 127.0.0.99\n" + WORKING,
                "nameserver 127.0.0.54\n" + WORKING,
                "nameserver 192.0.2.1\n" + WORKING,
                "nameserver dns.invalid\n" + WORKING,
                "nameserver 127.0.0.99\n".repeat(3) + WORKING,
                "nameserver 127.0.0.99\n  " + WORKING,
                "nameserver fe80::1%lo")
            .map(file -> Arguments.of("etcd.b.test", file));
    Stream<Arguments> domains =
        Stream.of("etcd", "alias.test", "large.test", "missing.test")
            .map(domain -> Arguments.of(domain, WORKING));
    Random random = new Random(1);
    Stream<Arguments> searches = Stream.generate(() -> generate(random)).limit(16);
    return Stream.of(servers, domains, searches).flatMap(cases -> cases);
  }

  private static Arguments generate(Random random) {
    List<String> lines =
        new ArrayList<>(List.of(WORKING, "# search caf\u00e9.test", "; domain c.test"));
    for (int i = 0; i < 2; i++) {
      lines.add(
          pick(
              random,
              "search a.test b.test",
              "search\tempty.test  a.test.",
              "domain a.test",
              "domain c.test a.test",
              "search .",
              "search refused.example a.test",
              "search 1.test 2.test 3.test 4.test 5.test 6.test a.test"));
      lines.add(
          "options "
              + pick(
                  random,
                  "ndots:0",
                  "ndots:4",
                  "ndots:5",
                  "rotate ndots:99",
                  "ndots:x",
                  "edns0 trust-ad",
                  "timeout:0 attempts:0"));
    }
    Collections.shuffle(lines, random);
    return Arguments.of(
        pick(random, "etcd", "ETCD", "etcd.a.test", "etcd.a.test", "etcd.a.test."),
        String.join(pick(random, "\n", "\r\n"), lines));
  }

  private static String pick(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  @Test
  @Tag("slow")
  void shortDomain_inPod_isCompletedFromSearchList() throws Exception {
    String file =
        WORKING + "search ns.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5";

    assertThat(compare("etcd.ns.svc", file))
        .containsExactly("http://n1.etcd.ns.svc.cluster.local:2380");
  }

  @ParameterizedTest
  @MethodSource("cases")
  @Tag("full")
  void resolverConfiguration_srvDiscovery_findsWhatEtcdFinds(String domain, String file)
      throws Exception {
    var _ = compare(domain, file);
  }

  /// The first member listens on only one of the addresses of its name, and the second may know it
  /// by another name.
  @ParameterizedTest
  @CsvSource({"127.0.0.3, n1.test", "[::1], n1.test", "127.0.0.1, alias.test"})
  @Tag("full")
  void peerWithSeveralAddresses_newMember_joins(String listening, String knownAs) throws Exception {
    for (ServerKind kind : List.of(ServerKind.ETCD, ServerKind.KVORUM)) {
      try (IsolatedHost host = new IsolatedHost(directory)) {
        host.startNameServer(
            "127.0.0.1",
            List.of(
                "local=/test/",
                "no-round-robin",
                "host-record=n1.test,127.0.0.1,::1",
                "host-record=n1.test,127.0.0.3",
                "cname=alias.test,n1.test"));
        String cluster = "--initial-cluster=n1=http://n1.test:3380";
        try (var _ =
            host.spawn(
                kind,
                List.of(
                    "--name=n1",
                    cluster,
                    "--listen-client-urls=http://127.0.0.1:3379",
                    "--listen-peer-urls=http://" + listening + ":3380",
                    "--initial-advertise-peer-urls=http://n1.test:3380"))) {
          Polling.await("n1 serves")
              .pollInterval(Duration.ofMillis(200))
              .until(() -> host.curl(List.of("127.0.0.1:3379/health")).contains("true"));
          assertThat(
                  host.curl(
                      List.of(
                          "127.0.0.1:3379/v3/cluster/member/add",
                          "-d",
                          "{\"peerURLs\":[\"http://localhost:2380\"]}")))
              .contains("members");
          List<String> flags =
              List.of(
                  "--name=n2",
                  cluster.replace("n1.test", knownAs) + ",n2=http://localhost:2380",
                  "--initial-cluster-state=existing");

          assertThat(host.observe(kind, flags, () -> peerUrls(host)))
              .as("%s", kind)
              .containsExactly("http://localhost:2380");
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void ownName_resolvesOnlyAfterStart_isAwaited(ServerKind kind) throws Exception {
    List<String> flags =
        List.of(
            "--initial-cluster=default=http://n1.etcd.a.test:2380",
            "--initial-advertise-peer-urls=http://127.0.0.1:2380");
    try (IsolatedHost host = new IsolatedHost(directory);
        ServerProcess server = host.spawn(kind, flags)) {
      Polling.await("a lookup has failed")
          .until(() ->
              !server.isAlive()
                  || Files.readString(server.logFile())
                      .matches("(?s).*(failed to resolve|the addresses of).*"));

      host.startNameServer("127.0.0.1", records());

      assertThat(host.becomesHealthy(server)).isTrue();
    }
  }

  private List<String> compare(String domain, String file) throws Exception {
    try (IsolatedHost host = new IsolatedHost(directory)) {
      host.run("hostname n1.b.test; ip address add fe80::1/64 dev lo nodad");
      host.write("resolv.conf", file + "\n");
      if (file.contains(" nameserver") || file.contains("attempts:0")) {
        // A listed difference: the C library then finds no host in DNS. SRV lookups must still
        // match.
        host.write("hosts", "127.0.0.1 localhost n1." + String.join(" n1.", ZONES) + "\n");
      }
      host.startNameServer("127.0.0.1,127.0.0.53,::1,fe80::1", records());
      host.startNameServer("127.0.0.54", List.of());
      List<String> flags =
          List.of(
              "--discovery-srv=" + domain, "--initial-advertise-peer-urls=http://127.0.0.1:2380");
      List<String> etcd = host.observe(ServerKind.ETCD, flags, () -> peerUrls(host));
      assertThat(host.observe(ServerKind.KVORUM, flags, () -> peerUrls(host)))
          .as("%s with %s", domain, file.lines().toList())
          .isEqualTo(etcd);
      return etcd;
    }
  }

  private static List<String> peerUrls(IsolatedHost host) throws IOException {
    return PEER_URL
        .matcher(host.curl(List.of("127.0.0.1:2380/members")))
        .results()
        .map(MatchResult::group)
        .toList();
  }

  private static List<String> records() {
    List<String> records =
        new ArrayList<>(
            List.of(
                "local=/test/local/svc/etcd/",
                "txt-record=_etcd-server._tcp.etcd.empty.test,no SRV record",
                "cname=_etcd-server._tcp.alias.test,_etcd-server._tcp.etcd.b.test",
                "srv-host=_etcd-server._tcp.large.test,n1.etcd.b.test,2380"));
    for (String zone : ZONES) {
      records.add("srv-host=_etcd-server._tcp.%1$s,n1.%1$s,2380".formatted(zone));
      records.add("host-record=n1.%s,127.0.0.1".formatted(zone));
    }
    for (int i = 0; i < 50; i++) { // too many for UDP
      records.add("srv-host=_etcd-server._tcp.large.test,unresolvable-%d.test,2380".formatted(i));
    }
    return records;
  }
}
