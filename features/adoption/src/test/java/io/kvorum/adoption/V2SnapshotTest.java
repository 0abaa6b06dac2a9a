package io.kvorum.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.proto.storage.Member;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class V2SnapshotTest {
  @Test
  void storeWithOtherNodes_parsed_yieldsOnlyThePeerUrls() throws IOException {
    String store =
        """
        {"Root":{"Path":"/","Value":"","Children":{
          "raftAttributes":{"Path":"/0/members/f0000000000000a1/raftAttributes","CreatedIndex":1,
            "Value":"{\\"peerURLs\\":[\\"http://a:2380\\"]}","Children":null},
          "Value":{"Path":"/1/Value","Value":"text","Children":null}}}}
        """;

    assertThat(V2Snapshot.parseMembers(store))
        .containsExactly(
            Member.newBuilder().setId(0xf0000000000000a1L).addPeerUrls("http://a:2380").build());
  }
}
