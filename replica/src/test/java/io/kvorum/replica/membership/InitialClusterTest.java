package io.kvorum.replica.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the first row of spec/operations.md §5.1.
class InitialClusterTest {
  private static final String LOCAL_URL = "http://10.0.0.1:2380";

  private static InitialCluster cluster(String text, InitialCluster.State state) throws Exception {
    return new InitialCluster(InitialCluster.parse(text), state, "token");
  }

  @Test
  void onlyLocalEntry_newCluster_isAccepted() throws Exception {
    InitialCluster cluster = cluster("n1=" + LOCAL_URL, InitialCluster.State.NEW);

    assertThat(cluster.verifyBootstrap("n1", List.of(ListenUrl.parse(LOCAL_URL)))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "n2=http://10.0.0.2:2380|couldn't find local name \"n1\" in the initial cluster"
            + " configuration",
        "n1=http://10.0.0.9:2380|--initial-cluster has n1=http://10.0.0.9:2380 but missing from"
            + " --initial-advertise-peer-urls=http://10.0.0.1:2380",
        "n1=http://10.0.0.1:2380,n2=http://10.0.0.1:2380|initial cluster"
            + " n1=http://10.0.0.1:2380,n2=http://10.0.0.1:2380 has duplicate url",
      })
  void invalidInitialCluster_newCluster_isRejectedWithReason(String text, String reason)
      throws Exception {
    InitialCluster cluster = cluster(text, InitialCluster.State.NEW);

    assertThat(cluster.verifyBootstrap("n1", List.of(ListenUrl.parse(LOCAL_URL)))).contains(reason);
  }

  @Test
  void advertisedUrlMissingFromTheEntry_newCluster_isRejected() throws Exception {
    InitialCluster cluster = cluster("n1=" + LOCAL_URL, InitialCluster.State.NEW);

    assertThat(
            cluster.verifyBootstrap("n1", ListenUrl.parseList(LOCAL_URL + ",http://10.0.0.5:2380")))
        .contains(
            "--initial-advertise-peer-urls has http://10.0.0.5:2380 but missing from"
                + " --initial-cluster=n1=http://10.0.0.1:2380");
  }

  @Test
  void localEntryWithOtherHostName_newCluster_isAccepted() throws Exception {
    InitialCluster cluster = cluster("n1=http://127.0.0.1:2380", InitialCluster.State.NEW);

    assertThat(cluster.verifyBootstrap("n1", ListenUrl.parseList("http://localhost:2380")))
        .isEmpty();
    assertThat(cluster.verifyBootstrap("n1", ListenUrl.parseList("http://localhost:2381")))
        .isPresent();
  }

  @Test
  void severalMembers_newCluster_areAccepted() throws Exception {
    InitialCluster cluster =
        cluster("n1=" + LOCAL_URL + ",n2=http://10.0.0.2:2380", InitialCluster.State.NEW);

    assertThat(cluster.verifyBootstrap("n1", List.of(ListenUrl.parse(LOCAL_URL)))).isEmpty();
  }

  @Test
  void emptyEntries_parsed_areIgnored() throws Exception {
    assertThat(InitialCluster.parse(",n1=" + LOCAL_URL + ",")).containsOnlyKeys("n1");
  }

  @Test
  void repeatedName_parsed_collectsItsUrls() throws Exception {
    InitialCluster cluster =
        cluster("n1=http://10.0.0.1:2380,n1=http://10.0.0.3:2380", InitialCluster.State.NEW);

    assertThat(cluster.members().get("n1")).hasSize(2);
  }
}
