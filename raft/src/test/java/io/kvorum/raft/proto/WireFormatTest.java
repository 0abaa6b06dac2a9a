package io.kvorum.raft.proto;

import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// Pins the peer protocol, which members of adjacent versions must agree on.
class WireFormatTest {
  @TestFactory
  Stream<DynamicTest> peerMessages_encodedAndDecoded_matchTheGoldenBytes() throws IOException {
    return GoldenFile.tests(PeerProto.getDescriptor(), "peer.txt");
  }
}
