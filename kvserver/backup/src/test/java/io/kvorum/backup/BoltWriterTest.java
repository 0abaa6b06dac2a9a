package io.kvorum.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.backup.ReferenceBoltReader.Row;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BoltWriterTest {

  /// Returns rows with ascending keys and values of up to `maxBytes`.
  private static List<Row> rows(int count, int maxBytes, long seed) {
    Random random = new Random(seed);
    List<Row> rows = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      byte[] value = new byte[random.nextInt(maxBytes + 1)];
      random.nextBytes(value);
      byte[] key = ByteBuffer.allocate(Integer.BYTES + i % 30).putInt(i).array();
      rows.add(new Row(ByteString.copyFrom(key), ByteString.copyFrom(value)));
    }
    return rows;
  }

  private Map<String, List<Row>> roundTrip(Map<Bucket, List<Row>> content) throws IOException {
    ByteString.Output pages = ByteString.newOutput();
    BoltWriter writer = new BoltWriter(pages);
    for (Bucket bucket : Bucket.values()) {
      for (Row row : content.getOrDefault(bucket, List.of())) {
        writer.put(row.key(), row.value());
      }
      writer.finish(bucket);
    }
    BoltWriter.Header header = writer.finish();
    ByteString file = header.metaPages().concat(pages.toByteString());
    assertThat(header.fileBytes()).isEqualTo(file.size());
    return ReferenceBoltReader.of(file.toByteArray());
  }

  @Test
  void keyNotAfterThePreviousOne_put_fails() throws Exception {
    for (String second : List.of("b", "a")) {
      BoltWriter writer = new BoltWriter(ByteString.newOutput());
      writer.put(ByteString.copyFromUtf8("b"), ByteString.EMPTY);

      assertThatThrownBy(() -> writer.put(ByteString.copyFromUtf8(second), ByteString.EMPTY))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("out of order");
    }
  }

  @Test
  void bucketsOfAllShapes_roundTrip() throws Exception {
    Map<Bucket, List<Row>> content = new EnumMap<>(Bucket.class);
    content.put(Bucket.ALARM, rows(1, 10, 1));
    content.put(Bucket.AUTH_USERS, rows(200, 100, 2)); // a few leaves
    content.put(Bucket.KEY, rows(60_000, 60, 3)); // three levels
    content.put(Bucket.LEASE, rows(500, 0, 4)); // the maximum number of elements per page
    content.put(Bucket.META, rows(40, 40_000, 5)); // larger than a page

    Map<String, List<Row>> read = roundTrip(content);

    assertThat(read.keySet())
        .containsExactly(
            "alarm",
            "auth",
            "authRoles",
            "authUsers",
            "cluster",
            "key",
            "lease",
            "members",
            "members_removed",
            "meta");
    for (Bucket bucket : Bucket.values()) {
      String name = new String(bucket.key(), StandardCharsets.US_ASCII);
      assertThat(read.get(name)).as(name).isEqualTo(content.getOrDefault(bucket, List.of()));
    }
  }
}
