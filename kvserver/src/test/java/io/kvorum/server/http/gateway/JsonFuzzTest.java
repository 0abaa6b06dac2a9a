package io.kvorum.server.http.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.StatusException;
import io.kvorum.common.fuzz.FuzzTarget;
import io.kvorum.replica.membership.MemberListJson;
import io.kvorum.server.pipeline.SampleRequests;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/// Parses JSON as the body of a gateway request, whose type the first byte selects, and as a peer's
/// member list. A request that is accepted must transcode to a valid message.
class JsonFuzzTest implements FuzzTarget {
  private static final List<Descriptor> TYPES =
      SampleRequests.METHODS.stream().map(MethodDescriptor::getInputType).distinct().toList();

  @Override
  public List<byte[]> seeds() throws IOException {
    JsonFormat.Printer printer = JsonFormat.printer().omittingInsignificantWhitespace();
    List<byte[]> seeds = new ArrayList<>();
    for (int i = 0; i < TYPES.size(); i++) {
      for (Message request : SampleRequests.of(TYPES.get(i))) {
        seeds.add(((char) i + printer.print(request)).getBytes(UTF_8));
      }
    }
    seeds.add("\0{\"range_end\":\"-_8\",\"limit\":1e2,\"x\":[null]} {}".getBytes(UTF_8));
    seeds.add(
        "\0[{\"id\":1,\"name\":\"a\",\"isLearner\":true,\"peerURLs\":[\"http://a:1\"]}]"
            .getBytes(UTF_8));
    return seeds;
  }

  @Override
  public void fuzz(byte[] input) throws IOException {
    if (input.length == 0) {
      return;
    }
    try {
      transcodeAll(
          ByteBuffer.wrap(input, 1, input.length - 1),
          TYPES.get(Byte.toUnsignedInt(input[0]) % TYPES.size()));
    } catch (StatusException _) {
      // rejected
    }
    try {
      var _ = MemberListJson.read(new String(input, 1, input.length - 1, UTF_8));
    } catch (IOException _) {
      // rejected
    }
  }

  private static void transcodeAll(ByteBuffer body, Descriptor type)
      throws IOException, StatusException {
    JsonObjectSplitter splitter = new JsonObjectSplitter();
    while (true) {
      OptionalInt end = splitter.next(body.slice(), true);
      if (end.isEmpty()) {
        return;
      }
      ByteBuffer object = body.slice(body.position(), end.getAsInt());
      body.position(body.position() + end.getAsInt());
      CodedInputStream encoded =
          CodedInputStream.newInstance(
              RequestTranscoder.transcode(object, type, 1 << 20).readAllBytes());
      encoded.setRecursionLimit(Integer.MAX_VALUE);
      var _ = DynamicMessage.parseFrom(type, encoded);
    }
  }
}
