package io.kvorum.server.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.WatchResponse;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ChunkSizerTest {
  @Test
  void generatedEvents_firstPieceEndsAnywhere_boundCoversTheWholeMessage() throws IOException {
    for (int seed = 0; seed < 200; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      WatchResponse.Builder response = WatchResponse.newBuilder().setWatchId(1);
      for (int i = random.nextInt(1, 4); i > 0; i--) {
        response
            .addEventsBuilder()
            .getKvBuilder()
            .setKey(ByteString.copyFromUtf8("key"))
            .setModRevision(random.nextLong(Long.MAX_VALUE))
            .setValue(ByteString.copyFrom(new byte[random.nextInt(1 << random.nextInt(17))]));
      }
      ByteString.Output out = ByteString.newOutput();
      response.build().writeDelimitedTo(out);
      ByteString encoded = out.toByteString();
      int cut = random.nextInt(5, encoded.size()); // after the head

      long bound = chunkBytes(encoded.substring(0, cut), encoded, response.getEventsCount());

      assertThat(bound).as("seed %d", seed).isGreaterThanOrEqualTo(chunkBytes(encoded, encoded, 0));
    }
  }

  private static long chunkBytes(ByteString start, ByteString whole, int keyValues) {
    return ChunkSizer.chunkBytes(
        WatchResponse.getDescriptor(), start.newInput(), whole.size(), keyValues);
  }
}
