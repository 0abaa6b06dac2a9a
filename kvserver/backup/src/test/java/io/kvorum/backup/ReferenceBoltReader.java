package io.kvorum.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Reads and validates a small bbolt database according to spec/snapshot-file.md §2. Deliberately
/// shares no code with the implementation, hence the literal offsets.
final class ReferenceBoltReader {
  private static final int PAGE = 4096;

  private final ByteBuffer file;
  private final BitSet used = new BitSet();

  private ReferenceBoltReader(byte[] bytes) {
    this.file = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  record Row(ByteString key, ByteString value) {}

  /// Returns the rows of each bucket.
  static Map<String, List<Row>> of(byte[] bytes) throws IOException {
    return new ReferenceBoltReader(bytes).buckets();
  }

  private Map<String, List<Row>> buckets() {
    assertThat(file.capacity() % PAGE).isZero();
    for (int page = 0; page < 2; page++) {
      int meta = page * PAGE;
      assertThat(file.getLong(meta)).isEqualTo(page);
      assertThat(file.getShort(meta + 8)).isEqualTo((short) 4);
      assertThat(file.getInt(meta + 16)).isEqualTo(0xED0CDAED);
      assertThat(file.getInt(meta + 20)).isEqualTo(2);
      assertThat(file.getInt(meta + 24)).isEqualTo(PAGE);
      assertThat(file.getLong(meta + 48)).as("free list").isEqualTo(-1);
      assertThat(file.getLong(meta + 56)).as("pages").isEqualTo(file.capacity() / PAGE);
      assertThat(file.getLong(meta + 64)).as("transaction").isEqualTo(page);
      assertThat(file.getLong(meta + 72)).as("checksum").isEqualTo(checksum(meta + 16));
      used.set(page);
    }
    List<Row> roots = new ArrayList<>();
    read(Math.toIntExact(file.getLong(PAGE + 32)), roots, 1);
    Map<String, List<Row>> buckets = new LinkedHashMap<>();
    for (Row bucket : roots) {
      assertThat(bucket.value().size()).as("root page and sequence").isEqualTo(16);
      long root = bucket.value().asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN).getLong();
      List<Row> rows = new ArrayList<>();
      read(Math.toIntExact(root), rows, 0);
      assertThat(rows)
          .map(Row::key)
          .doesNotHaveDuplicates()
          .isSortedAccordingTo(ByteString.unsignedLexicographicalComparator());
      buckets.put(bucket.key().toString(StandardCharsets.US_ASCII), rows);
    }
    assertThat(used.cardinality()).as("pages in use").isEqualTo(file.capacity() / PAGE);
    return buckets;
  }

  private long checksum(int from) {
    long hash = 0xcbf29ce484222325L;
    for (int at = from; at < from + 56; at++) {
      hash = (hash ^ (file.get(at) & 0xff)) * 0x100000001b3L;
    }
    return hash;
  }

  /// Reads a page and its subtree, and returns the first key.
  private ByteString read(int page, List<Row> rows, int flags) {
    int start = page * PAGE;
    assertThat(file.getLong(start)).isEqualTo(page);
    for (int i = page; i <= page + file.getInt(start + 12); i++) {
      assertThat(used.get(i)).as("page %d is used twice", i).isFalse();
      used.set(i);
    }
    boolean isLeaf = file.getShort(start + 8) == 2;
    assertThat(isLeaf || file.getShort(start + 8) == 1).isTrue();
    ByteString first = ByteString.EMPTY;
    for (int i = 0; i < file.getShort(start + 10); i++) {
      int element = start + 16 + 16 * i;
      ByteString key;
      if (isLeaf) {
        assertThat(file.getInt(element)).isEqualTo(flags);
        int at = element + file.getInt(element + 4);
        int keySize = file.getInt(element + 8);
        key = bytes(at, keySize);
        rows.add(new Row(key, bytes(at + keySize, file.getInt(element + 12))));
      } else {
        key = bytes(element + file.getInt(element), file.getInt(element + 4));
        assertThat(read(Math.toIntExact(file.getLong(element + 8)), rows, flags)).isEqualTo(key);
      }
      first = i == 0 ? key : first;
    }
    return first;
  }

  private ByteString bytes(int at, int size) {
    return ByteString.copyFrom(file.array(), at, size);
  }
}
