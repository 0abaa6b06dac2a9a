package io.kvorum.server.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.replica.kv.ApiRanges;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeptPairsTest {
  private static final int BUFFER_BYTES = PairBuffers.BUFFER_BYTES;
  private static final List<KeyValue> SHAPES =
      List.of(
          pair("put once", 7, 0),
          pair("without value", 0, 0),
          pair("with lease", 300, -5),
          pair("larger than a buffer", 3 * BUFFER_BYTES, 9),
          new KeyValue(ByteString.copyFromUtf8("key only"), ByteString.EMPTY, 4, 1L << 40, 300, 0),
          new KeyValue(ByteString.EMPTY, ByteString.EMPTY, 0, 0, 0, 0));

  private final PairBuffers buffers = new PairBuffers();
  private final KeptPairs kept = new KeptPairs(buffers);

  @Test
  void pairsOfAllShapes_kept_equalTheEncodedMessage() throws IOException {
    SHAPES.forEach(kept::add);

    assertThat(written(0, kept.sizeBytes())).isEqualTo(message(SHAPES));
  }

  @ParameterizedTest
  @ValueSource(ints = {-2, -1, 0, 1, 2})
  void pairThatEndsNearTheEndOfABuffer_kept_isFollowedByTheNext(int beyond) throws IOException {
    KeyValue empty = pair("first", BUFFER_BYTES / 2, 0);
    int rest = BUFFER_BYTES - ApiRanges.encodedSize(empty);
    KeyValue first = pair("first", BUFFER_BYTES / 2 + rest + beyond, 0);
    KeyValue next = pair("next", 5, 0);

    kept.add(first);
    long end = kept.sizeBytes();
    kept.add(next);

    assertThat(end).isEqualTo(BUFFER_BYTES + beyond);
    assertThat(written(0, kept.sizeBytes())).isEqualTo(message(List.of(first, next)));
  }

  @Test
  void twoRanges_kept_areWrittenSeparately() throws IOException {
    SHAPES.forEach(kept::add);
    long between = kept.sizeBytes();
    kept.add(pair("of the second", 11, 0));

    assertThat(written(between, kept.sizeBytes()))
        .isEqualTo(message(List.of(pair("of the second", 11, 0))));
    assertThat(written(0, between)).isEqualTo(message(SHAPES));
    assertThat(written(between, between)).isEqualTo(ByteString.EMPTY);
  }

  @Test
  void moreThanTwoGib_added_areDroppedButCounted() {
    KeyValue large = pair("large", 16 * BUFFER_BYTES, 0);
    int count = 2049;

    int mostLent = 0;
    for (int i = 0; i < count; i++) {
      kept.add(large);
      mostLent = Math.max(mostLent, buffers.lentCount());
    }

    assertThat(mostLent).isBetween(PairBuffers.MAX_BUFFERS / 2, PairBuffers.MAX_BUFFERS);
    assertThat(kept.isWhole()).isFalse();
    assertThat(kept.sizeBytes()).isEqualTo((long) count * ApiRanges.encodedSize(large));
    assertThat(buffers.lentCount()).isZero();
  }

  @Test
  void keptPairs_closedTwice_giveTheirBuffersBackOnce() throws IOException {
    SHAPES.forEach(kept::add);
    assertThat(written(0, kept.sizeBytes())).isNotEmpty();
    assertThat(buffers.lentCount()).isEqualTo(4);

    kept.close();
    kept.close();

    assertThat(buffers.lentCount()).isZero();
    List<byte[]> taken = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      taken.add(buffers.take().orElseThrow());
    }
    assertThat(taken).as("no buffer has two owners").doesNotHaveDuplicates();
  }

  private ByteString written(long from, long to) throws IOException {
    return new LargeAnswer(List.of(new LargeAnswer.Part.Kept(kept, from, to))).toByteString();
  }

  private static ByteString message(List<KeyValue> pairs) {
    RangeResponse message = ApiRanges.answer(new RangeResult(pairs, false, 0)).build();
    return message.toByteString();
  }

  private static KeyValue pair(String key, int valueBytes, long lease) {
    byte[] value = new byte[valueBytes];
    for (int i = 0; i < valueBytes; i++) {
      value[i] = (byte) (i % 251);
    }
    return new KeyValue(
        ByteString.copyFromUtf8(key), ByteString.copyFrom(value), 200, 70_000, 3, lease);
  }
}
