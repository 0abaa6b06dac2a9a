package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.ServerKind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Kvorum and etcd start with the same listen URLs, and are then reachable at the same addresses.
@Tag("full")
class ListenAddressParityIT {
  private static final List<String> LISTENERS = List.of("client", "peer", "metrics");
  private static final List<String> DESTINATIONS =
      List.of("127.0.0.1", "127.0.0.2", "[::1]", "[fd00::1]");
  private static final String PORTABLE_HOSTS =
      "0.0.0.0 [::] [::0] [0:0:0:0:0:0:0:0] [::ffff:0.0.0.0] 127.0.0.2 [::ffff:127.0.0.2] localhost";

  @TempDir Path directory;

  enum Network {
    DUAL_STACK(""),
    NO_IPV6("echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6"),
    NO_IPV6_LOOPBACK("ip address del ::1/128 dev lo"),
    IPV6_ONLY_SOCKETS("echo 1 >/proc/sys/net/ipv6/bindv6only"),
    IPV6_LOCALHOST("echo ::1 localhost >/etc/hosts"),
    IPV6_LOCALHOST_FIRST("printf '::1 localhost\\n127.0.0.1 localhost\\n' >/etc/hosts");

    private final String setup;

    Network(String setup) {
      this.setup = setup;
    }
  }

  static Stream<Arguments> cases() {
    Stream<Arguments> valid =
        Stream.of(Network.values())
            .filter(network -> network != Network.NO_IPV6)
            .map(network -> Arguments.of(network, PORTABLE_HOSTS + " [fd00::1] [FD00:0::0001]"));
    Stream<Arguments> missing = Stream.of(Arguments.of(Network.NO_IPV6, "[::1]"));
    Stream<Arguments> doubtful =
        Stream.of(
                "[::1]",
                "192.0.2.1",
                "127.0.0.010",
                "127.1",
                "256.0.0.1",
                "[127.0.0.1]",
                "::1",
                "[::00001]",
                "[fe80::1%25lo]",
                "LOCALHOST",
                "",
                "0.0.0.0+[::]",
                "0.0.0.0+127.0.0.1",
                "localhost+127.0.0.1",
                "127.0.0.1+[::1]",
                "127.0.0.1+127.0.0.1")
            .map(hosts -> Arguments.of(Network.DUAL_STACK, hosts));
    return Stream.of(valid, missing, doubtful).flatMap(cases -> cases);
  }

  @Test
  void wildcards_withoutIpv6_listenOnIpv4() throws Exception {
    assertThat(compare(Network.NO_IPV6, PORTABLE_HOSTS)).contains("peer [::] at 127.0.0.2: 200");
  }

  @ParameterizedTest
  @MethodSource("cases")
  void listenUrls_bound_areReachableAsInEtcd(Network network, String hosts) throws Exception {
    var _ = compare(network, hosts);
  }

  @Test
  void overlappingAddresses_withReusePort_areBound() throws Exception {
    assertThat(compare(Network.DUAL_STACK, "0.0.0.0+[::]", "--socket-reuse-port"))
        .isNotEqualTo(IsolatedHost.EXITS);
  }

  /// @param hosts each gets a port for each listener, except that hosts joined by `+` share one
  private List<String> compare(Network network, String hosts, String... extraFlags)
      throws Exception {
    List<String> flags = new ArrayList<>(List.of(extraFlags));
    List<String> requests = new ArrayList<>();
    int port = 3000;
    for (String listener : LISTENERS) {
      List<String> urls =
          new ArrayList<>(listener.equals("client") ? List.of("http://127.0.0.1:2379") : List.of());
      for (String group : hosts.split(" ", -1)) {
        port++;
        for (String host : group.split("\\+", -1)) {
          urls.add("http://" + host + ":" + port);
        }
        String path = listener.equals("peer") ? "/version" : "/health";
        for (String destination : DESTINATIONS) {
          String format = "%s %s at %s: %%{http_code}\n".formatted(listener, group, destination);
          requests.addAll(
              List.of("--next", "-sgo/dev/null", "-w", format, destination + ":" + port + path));
        }
      }
      flags.add("--listen-" + listener + "-urls=" + String.join(",", urls));
    }
    requests.removeFirst();
    try (IsolatedHost host = new IsolatedHost(directory)) {
      host.run(
          "ip address add fd00::1 dev lo nodad; ip address add fe80::1 dev lo nodad; "
              + network.setup);
      Callable<List<String>> probe = () -> host.curl(requests).lines().toList();
      List<String> etcd = host.observe(ServerKind.ETCD, flags, probe);
      assertThat(host.observe(ServerKind.KVORUM, flags, probe))
          .as("%s %s", network, hosts)
          .containsExactlyElementsOf(etcd);
      return etcd;
    }
  }
}
