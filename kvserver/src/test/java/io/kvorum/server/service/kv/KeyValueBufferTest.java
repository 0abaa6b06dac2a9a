package io.kvorum.server.service.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.replica.kv.RangeConverter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyValueBufferTest {
  private static final int BUFFER_BYTES = ReadBufferPool.BUFFER_BYTES;
  private static final List<StoredKeyValue> SHAPES =
      List.of(
          keyValue("put once", 7, 0),
          keyValue("without value", 0, 0),
          keyValue("with lease", 300, -5),
          keyValue("larger than a buffer", 3 * BUFFER_BYTES, 9),
          new StoredKeyValue(
              ByteString.copyFromUtf8("key only"), ByteString.EMPTY, 4, 1L << 40, 300, 0),
          new StoredKeyValue(ByteString.EMPTY, ByteString.EMPTY, 0, 0, 0, 0));

  private final ReadBufferPool buffers = new ReadBufferPool();
  private final KeyValueBuffer buffered = new KeyValueBuffer(buffers);

  @Test
  void keyValuesOfAllShapes_buffered_matchEncodedMessage() throws IOException {
    SHAPES.forEach(buffered::add);

    assertThat(written(0, buffered.sizeBytes())).isEqualTo(message(SHAPES));
  }

  @ParameterizedTest
  @ValueSource(ints = {-2, -1, 0, 1, 2})
  void keyValueEndingNearBufferBoundary_buffered_isFollowedByNext(int beyond) throws IOException {
    StoredKeyValue empty = keyValue("first", BUFFER_BYTES / 2, 0);
    int rest = BUFFER_BYTES - RangeConverter.encodedSize(empty);
    StoredKeyValue first = keyValue("first", BUFFER_BYTES / 2 + rest + beyond, 0);
    StoredKeyValue next = keyValue("next", 5, 0);

    buffered.add(first);
    long end = buffered.sizeBytes();
    buffered.add(next);

    assertThat(end).isEqualTo(BUFFER_BYTES + beyond);
    assertThat(written(0, buffered.sizeBytes())).isEqualTo(message(List.of(first, next)));
  }

  @Test
  void twoRanges_buffered_areWrittenSeparately() throws IOException {
    SHAPES.forEach(buffered::add);
    long between = buffered.sizeBytes();
    buffered.add(keyValue("of the second", 11, 0));

    assertThat(written(between, buffered.sizeBytes()))
        .isEqualTo(message(List.of(keyValue("of the second", 11, 0))));
    assertThat(written(0, between)).isEqualTo(message(SHAPES));
    assertThat(written(between, between)).isEqualTo(ByteString.EMPTY);
  }

  @Test
  void moreThanTwoGib_added_areDroppedButCounted() {
    StoredKeyValue large = keyValue("large", 16 * BUFFER_BYTES, 0);
    int count = 2049;

    int maxBorrowed = 0;
    for (int i = 0; i < count; i++) {
      buffered.add(large);
      maxBorrowed = Math.max(maxBorrowed, buffers.inUseCount());
    }

    assertThat(maxBorrowed).isBetween(ReadBufferPool.MAX_BUFFERS / 2, ReadBufferPool.MAX_BUFFERS);
    assertThat(buffered.isComplete()).isFalse();
    assertThat(buffered.sizeBytes()).isEqualTo((long) count * RangeConverter.encodedSize(large));
    assertThat(buffers.inUseCount()).isZero();
  }

  @Test
  void buffer_closedTwice_releasesMemoryOnce() throws IOException {
    SHAPES.forEach(buffered::add);
    assertThat(written(0, buffered.sizeBytes())).isNotEmpty();
    assertThat(buffers.inUseCount()).isEqualTo(4);

    buffered.close();
    buffered.close();

    assertThat(buffers.inUseCount()).isZero();
    List<byte[]> taken = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      taken.add(buffers.tryAcquire().orElseThrow());
    }
    assertThat(taken).as("no buffer is handed out twice").doesNotHaveDuplicates();
  }

  private ByteString written(long from, long to) throws IOException {
    return new LargeResponse(List.of(new LargeResponse.Segment.Buffered(buffered, from, to)))
        .readPiece((int) (to - from));
  }

  private static ByteString message(List<StoredKeyValue> keyValues) {
    RangeResponse message = RangeConverter.toResponse(new RangeResult(keyValues, false, 0)).build();
    return message.toByteString();
  }

  private static StoredKeyValue keyValue(String key, int valueBytes, long lease) {
    byte[] value = new byte[valueBytes];
    for (int i = 0; i < valueBytes; i++) {
      value[i] = (byte) (i % 251);
    }
    return new StoredKeyValue(
        ByteString.copyFromUtf8(key), ByteString.copyFrom(value), 200, 70_000, 3, lease);
  }
}
