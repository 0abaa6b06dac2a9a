package io.kvorum.replica.proto;

import io.kvorum.raft.proto.GoldenFile;
import io.kvorum.replica.proto.command.CommandProto;
import io.kvorum.replica.proto.peer.CallProto;
import io.kvorum.replica.proto.storage.StorageProto;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// Pins the formats that other versions read: from the log, from the store, or from a peer.
class ReplicaFormatsTest {
  @TestFactory
  Stream<DynamicTest> logCommands_encodedAndDecoded_matchTheGoldenBytes() throws IOException {
    return GoldenFile.tests(CommandProto.getDescriptor(), "command.txt");
  }

  @TestFactory
  Stream<DynamicTest> storeRecords_encodedAndDecoded_matchTheGoldenBytes() throws IOException {
    return GoldenFile.tests(StorageProto.getDescriptor(), "storage.txt");
  }

  @TestFactory
  Stream<DynamicTest> peerRpcs_encodedAndDecoded_matchTheGoldenBytes() throws IOException {
    return GoldenFile.tests(CallProto.getDescriptor(), "call.txt");
  }
}
