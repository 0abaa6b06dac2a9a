package io.kvorum.replica.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests member and cluster IDs against values captured from etcd.
class MemberIdsTest {
  @Test
  void peerUrlAndToken_hashed_matchEtcdIds() {
    MemberId member = MemberIds.computeMemberId(List.of("http://127.0.0.1:32380"), "etcd-cluster");
    long cluster = MemberIds.computeClusterId(List.of(member));

    assertThat(member).hasToString("628170c800dbcee");
    assertThat(Long.toHexString(cluster)).isEqualTo("babc9795b64f03e3");
  }

  @Test
  void severalUrls_inAnyOrder_yieldSameId() {
    List<String> urls = List.of("http://10.0.0.2:2380", "http://10.0.0.1:2380");

    assertThat(MemberIds.computeMemberId(urls, "t"))
        .isEqualTo(MemberIds.computeMemberId(urls.reversed(), "t"));
  }
}
