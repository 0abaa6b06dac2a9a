package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.cluster.PlainCluster.Member;
import io.kvorum.e2e.cluster.PlainCluster.Place;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A request that one member has accepted must reach all members, even if it is longer than a frame
/// between members, and longer than the others would accept from a client.
class LongEntriesTest {
  /// Longer than a frame, which has 16 MiB.
  private static final int VALUE_BYTES = 17 << 20;

  private final List<Member> members = new ArrayList<>();
  @TempDir private Path directory;

  @AfterEach
  void stop() {
    members.forEach(Member::close);
  }

  @Test
  void oneMemberTakesLargerRequests_asLeaderAndAsFollower_allGetThemAndGoOn() throws Exception {
    List<Place> places = new ArrayList<>();
    for (int i = 0; i < PlainCluster.SIZE; i++) {
      places.add(Place.of(directory, "n" + i));
    }
    String founders = PlainCluster.founders(places);
    for (Place place : places) {
      String flag = place.equals(places.getFirst()) ? "33554432" : "1572864";
      members.add(new Member(place, place.spawn(founders, "--max-request-bytes=" + flag)));
    }
    for (Member member : members) {
      member.process().awaitHealthy();
    }
    Member generous = members.getFirst();

    put(generous, "first", VALUE_BYTES);
    (generous.leads() ? members.getLast() : generous).takeLeadership(members);
    put(generous, "second", VALUE_BYTES + 1);

    for (Member member : members) {
      put(member, "small", 10);
      assertThat(valueBytes(member, "first")).isEqualTo(VALUE_BYTES);
      assertThat(valueBytes(member, "second")).isEqualTo(VALUE_BYTES + 1);
    }
  }

  private static void put(Member member, String key, int valueBytes) {
    var _ =
        member
            .kv()
            .put(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFrom(new byte[valueBytes]))
                    .build());
  }

  private static int valueBytes(Member member, String key) {
    return member
        .kv()
        .withMaxInboundMessageSize(2 * VALUE_BYTES)
        .range(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setSerializable(true)
                .build())
        .getKvs(0)
        .getValue()
        .size();
  }
}
