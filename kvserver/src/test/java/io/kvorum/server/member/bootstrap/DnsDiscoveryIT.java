package io.kvorum.server.member.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.SrvRecord;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.config.MemberConfig;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import org.junit.jupiter.api.Test;

/// Tests DNS discovery for member `a` at 127.0.0.1:2380.
class DnsDiscoveryIT {
  private static final String HTTP_SRV_NAME = "_etcd-server._tcp.example.com";
  private static final String HTTPS_SRV_NAME = "_etcd-server-ssl._tcp.example.com";
  private static final SrvRecord LOCAL = new SrvRecord("localhost", 2380);
  private static final SrvRecord SECOND = new SrvRecord("127.0.0.2", 2380);
  private static final SrvRecord THIRD = new SrvRecord("127.0.0.1", 2381);

  private final Map<String, List<SrvRecord>> records = new TreeMap<>();
  private final KvorumServer.Builder member =
      KvorumServer.builder()
          .set("name", "a")
          .set("initial-advertise-peer-urls", "http://127.0.0.1:2380")
          .set("initial-cluster-token", "t")
          .set("discovery-srv", "example.com")
          .set("discovery-srv-name", "");

  private NavigableSet<SrvRecord> lookUp(String name) throws NamingException {
    if (!records.containsKey(name)) {
      throw new NameNotFoundException("DNS name not found");
    }
    return new TreeSet<>(records.get(name));
  }

  private InitialCluster discover() throws DiscoveryException {
    MemberConfig.Identity identity = EmbeddedMember.resolve(member).identity();
    return DnsDiscovery.discover(
        identity, (MemberConfig.Discovery.Dns) identity.discovery(), this::lookUp);
  }

  private void assertRejected(String message) {
    assertThatThrownBy(this::discover)
        .isInstanceOf(DiscoveryException.class)
        .hasMessageContaining(message);
  }

  @Test
  void httpRecords_resolved_formClusterWithToken() throws Exception {
    records.put(HTTP_SRV_NAME, List.of(SECOND, LOCAL, THIRD));

    InitialCluster cluster = discover();

    assertThat(cluster)
        .hasToString("0=http://127.0.0.1:2381,1=http://127.0.0.2:2380,a=http://localhost:2380");
    assertThat(cluster.token()).isEqualTo("t");
  }

  @Test
  void httpsRecords_resolved_formCluster() throws Exception {
    records.put(HTTPS_SRV_NAME, List.of(SECOND, LOCAL));
    member.set("initial-advertise-peer-urls", "https://127.0.0.1:2380");

    assertThat(discover()).hasToString("0=https://127.0.0.2:2380,a=https://localhost:2380");
  }

  @Test
  void recordsOfBothServices_resolved_formOneCluster() throws Exception {
    records.put(HTTP_SRV_NAME, List.of(LOCAL));
    records.put(HTTPS_SRV_NAME, List.of(SECOND));

    assertThat(discover()).hasToString("0=https://127.0.0.2:2380,a=http://localhost:2380");
  }

  @Test
  void serviceName_configured_isAppendedToBothServices() throws Exception {
    records.put("_etcd-server-blue._tcp.example.com", List.of(LOCAL));
    member.set("discovery-srv", "example.com").set("discovery-srv-name", "blue");

    assertThat(discover()).hasToString("a=http://localhost:2380");
  }

  // An operator who publishes records for both schemes lists this member twice.
  @Test
  void localRecordForBothSchemes_resolved_usesAdvertisedScheme() throws Exception {
    records.put(HTTP_SRV_NAME, List.of(LOCAL));
    records.put(HTTPS_SRV_NAME, List.of(LOCAL));

    assertThat(discover()).hasToString("a=http://localhost:2380");
  }

  @Test
  void numericMemberName_resolved_doesNotCollide() throws Exception {
    records.put(HTTP_SRV_NAME, List.of(LOCAL, SECOND));
    member.set("name", "0");

    assertThat(discover()).hasToString("0=http://localhost:2380,1=http://127.0.0.2:2380");
  }

  @Test
  void recordsWithoutThisMember_areRejected() {
    records.put(HTTP_SRV_NAME, List.of(SECOND));

    assertRejected("cannot find local etcd member \"a\" in SRV records");
  }

  @Test
  void localRecordOnlyForOtherScheme_isRejected() {
    records.put(HTTPS_SRV_NAME, List.of(LOCAL));

    assertRejected(
        "bootstrap at https://localhost:2380 from DNS for _etcd-server-ssl has scheme mismatch with"
            + " expected peer http://127.0.0.1:2380");
  }

  @Test
  void noRecords_areRejected() {
    assertRejected("error querying DNS SRV records for _etcd-server: " + HTTP_SRV_NAME);
  }

  @Test
  void srvRecord_parsed_hasHostAndPort() {
    assertThat(SrvRecord.parse("10 60 2380 n1.example.com."))
        .contains(new SrvRecord("n1.example.com", 2380));
    assertThat(SrvRecord.parse("0 0 0 .")).isEmpty();
    assertThat(SrvRecord.parse("0 0 70000 n1.")).isEmpty();
    assertThat(SrvRecord.parse("0 0 n1.")).isEmpty();
  }
}
