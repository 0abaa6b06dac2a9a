package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.cluster.PlainCluster.Member;
import io.kvorum.e2e.cluster.PlainCluster.Place;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.PutRequest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// After a member was removed, the remaining cluster must work without it, whatever happens to the
/// remaining members right after the removal was acknowledged.
class ShrunkClusterTest {
  /// Allows changes at once. Otherwise members must have been connected for five seconds before.
  private static final String AT_ONCE = "--strict-reconfig-check=false";

  @TempDir private Path directory;

  @Test
  void leaderOfTwoRemoved_theOtherKilledRightAfterTheAnswer_leadsAloneWhenItIsBack()
      throws Exception {
    List<Place> places = List.of(Place.of(directory, "n0"), Place.of(directory, "n1"));
    String founders = PlainCluster.founders(places);
    try (Member first = new Member(places.getFirst(), places.getFirst().spawn(founders, AT_ONCE));
        Member second = new Member(places.getLast(), places.getLast().spawn(founders, AT_ONCE))) {
      first.process().awaitHealthy();
      second.process().awaitHealthy();
      Member leader = first.leads() ? first : second;
      Member other = leader == first ? second : first;
      long removed = leader.status().getHeader().getMemberId();

      var _ = other.cluster().memberRemove(MemberRemoveRequest.newBuilder().setID(removed).build());
      other.process().kill();
      leader.process().kill(); // the other member can ask nobody
      other.startAgain();

      PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();
      assertThat(other.kv().put(put).getHeader().getRevision()).isPositive();
      assertThat(other.leads()).isTrue();
    }
  }
}
