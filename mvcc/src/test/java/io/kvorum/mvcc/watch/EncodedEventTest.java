package io.kvorum.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.StoredKeyValue;
import java.util.HexFormat;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Checks the encoding of `mvccpb.Event` (`kv.proto`).
class EncodedEventTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  private static String hex(ByteString bytes) {
    return HexFormat.of().formatHex(bytes.toByteArray());
  }

  @Test
  void put_encoded_hasAllFieldsOfTheKeyValue() {
    StoredKeyValue keyValue = new StoredKeyValue(KEY, ByteString.copyFromUtf8("vv"), 3, 300, 2, 7);
    StoredKeyValue before = new StoredKeyValue(KEY, ByteString.EMPTY, 3, 3, 1, -1);

    EncodedEvent event =
        EncodedEvent.of(new Change(Change.Kind.PUT, keyValue, Optional.of(before)));

    assertThat(hex(event.body()))
        .isEqualTo("1210" + "0a016b" + "1003" + "18ac02" + "2002" + "2a027676" + "3007");
    assertThat(hex(event.previous()))
        .isEqualTo("1a14" + "0a016b" + "1003" + "1803" + "2001" + "30ffffffffffffffffff01");
    assertThat(event.size(true)).isEqualTo(event.body().size() + event.previous().size());
    assertThat(event.size(false)).isEqualTo(event.body().size());
  }

  // Case 25: a DELETE only has its key and its revision.
  @Test
  void delete_encoded_hasKeyAndRevisionOnly() {
    StoredKeyValue tombstone = new StoredKeyValue(KEY, ByteString.EMPTY, 0, 5, 0, 0);

    EncodedEvent event =
        EncodedEvent.of(new Change(Change.Kind.DELETE, tombstone, Optional.empty()));

    assertThat(hex(event.body())).isEqualTo("0801" + "1205" + "0a016b" + "1805");
    assertThat(event.previous()).isEqualTo(ByteString.EMPTY);
  }

  @Test
  void largeValue_encoded_precedesTheLease() {
    var keyValue = new StoredKeyValue(KEY, ByteString.copyFromUtf8("v".repeat(2048)), 3, 3, 1, 7);

    EncodedEvent event = EncodedEvent.of(new Change(Change.Kind.PUT, keyValue, Optional.empty()));

    assertThat(hex(event.body()))
        .isEqualTo("128e10" + "0a016b100318032001" + "2a8010" + "76".repeat(2048) + "3007");
  }
}
