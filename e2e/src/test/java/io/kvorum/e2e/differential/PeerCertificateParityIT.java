package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.TestCertificateAuthority;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Kvorum and etcd accept a peer's certificate from the same source addresses. Each address has a
/// generated mix of entries in the hosts file, PTR records and address records.
class PeerCertificateParityIT {
  private static final List<String> NAMES =
      List.of(
          "n1.a.test",
          "n2.a.test",
          "x.n1.a.test",
          "a.test",
          "na.test",
          "n1.b.test",
          "n_1.b.test",
          "N3.A.test",
          "n1");
  private static final List<String> SANS =
      List.of(
          "*.a.test",
          "*.b.test",
          "*.A.test",
          "*a.test",
          "*",
          "n*.a.test",
          "*.*.test",
          "n1.a.test",
          "N1.A.TEST",
          "n_1.b.test",
          "n1",
          "n2",
          "missing.test *.b.test",
          "127.0.1.2",
          "fd00::3",
          "192.0.2.1 *.a.test");

  @TempDir Path directory;
  private final TestCertificateAuthority ca = new TestCertificateAuthority("ca");

  @Test
  @Tag("slow")
  void wildcard_addressesWithSeveralNames_isAcceptedAsInEtcd() throws Exception {
    compare(List.of("*.a.test"), 12);
  }

  @Test
  @Tag("full")
  void certificates_fromGeneratedAddresses_areAcceptedAsInEtcd() throws Exception {
    compare(SANS, 30);
  }

  private void compare(List<String> certificates, int addressCount) throws Exception {
    try (IsolatedHost host = new IsolatedHost(directory)) {
      Map<String, String> sources = generateSources(host, addressCount);
      List<String> requests = new ArrayList<>();
      for (String sans : certificates) {
        Path pem = issue(sans);
        sources.forEach((source, description) ->
            requests.addAll(
                List.of(
                    "--next",
                    "-sgko/dev/null",
                    "-HConnection: close",
                    "--http1.1",
                    "--no-sessionid",
                    "--cert",
                    pem.toString(),
                    "--interface",
                    source,
                    "-w",
                    sans + " from " + source + description + ": %{http_code}\n",
                    "https://"
                        + (source.contains(":") ? "[::1]" : "127.0.0.1")
                        + ":2380/version")));
      }
      requests.removeFirst();
      Path own = issue("127.0.0.1");
      List<String> flags =
          List.of(
              "--listen-peer-urls=https://0.0.0.0:2380",
              "--initial-advertise-peer-urls=https://127.0.0.1:2380",
              "--initial-cluster=default=https://127.0.0.1:2380",
              "--peer-cert-file=" + own,
              "--peer-key-file=" + own,
              "--peer-trusted-ca-file="
                  + Files.writeString(directory.resolve("ca.crt"), ca.certificate()));
      Callable<List<String>> probe = () -> host.curl(requests).lines().toList();

      List<String> etcd = host.observe(ServerKind.ETCD, flags, probe);
      List<String> kvorum = host.observe(ServerKind.KVORUM, flags, probe);

      assertThat(etcd)
          .anyMatch(line -> line.endsWith("200"))
          .anyMatch(line -> line.endsWith("000"));
      assertThat(kvorum).hasSameSizeAs(etcd).filteredOn(line -> !etcd.contains(line)).hasSize(0);
    }
  }

  /// Returns each address with a description of its names.
  private static Map<String, String> generateSources(IsolatedHost host, int count)
      throws IOException {
    Random random = new Random(1);
    Map<String, String> sources = new TreeMap<>();
    StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
    List<String> records = new ArrayList<>(List.of("local=/#/"));
    for (int i = 1; i <= count; i++) {
      boolean isIpv6 = i % 3 == 0;
      String address = (isIpv6 ? "fd00::" : "127.0.1.") + i;
      String reverse =
          isIpv6
              ? i % 10 + "." + i / 10 + ".0".repeat(28) + ".d.f.ip6.arpa"
              : i + ".1.0.127.in-addr.arpa";
      List<String> listed = random.nextBoolean() ? someNames(random) : List.of();
      List<String> pointers = someNames(random);
      List<String> forward = someNames(random);
      String separator = random.nextBoolean() ? "\t" : "\n" + address + " ";
      hosts.append(address + " " + String.join(separator, listed) + " # n9.a.test\n");
      pointers.forEach(name -> records.add("ptr-record=" + reverse + "," + name));
      forward.forEach(name -> records.add("address=/" + name + "/" + address));
      if (isIpv6) {
        host.run("ip address add " + address + " dev lo nodad");
      }
      sources.put(address, " (hosts %s, PTR %s, forward %s)".formatted(listed, pointers, forward));
    }
    host.write("hosts", hosts.toString());
    host.write("resolv.conf", "nameserver 127.0.0.1\nsearch a.test\n");
    host.startNameServer("127.0.0.1", records);
    return sources;
  }

  private static List<String> someNames(Random random) {
    return random.ints(random.nextInt(4), 0, NAMES.size()).distinct().mapToObj(NAMES::get).toList();
  }

  /// Returns a file with a certificate and its key.
  private Path issue(String sans) throws IOException {
    X509Bundle issued = ca.issue("peer", sans.split(" ", -1));
    return Files.writeString(
        Files.createTempFile(directory, "peer", ".pem"),
        issued.getCertificatePEM() + issued.getPrivateKeyPEM());
  }
}
