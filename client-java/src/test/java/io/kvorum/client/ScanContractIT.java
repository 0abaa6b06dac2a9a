package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.ClientException.Outcome.NOT_APPLIED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.ClientException.Reason;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.stream.IntStream;

class ScanContractIT {
  private static final Codec<String> HEX =
      Codec.of(HexFormat.of()::parseHex, HexFormat.of()::formatHex);

  /// Writes the keys `1000`, `1001`, and so on, and returns them.
  static List<String> fill(KvorumClient client, int count, String value) {
    List<String> keys = IntStream.range(1000, 1000 + count).mapToObj(String::valueOf).toList();
    for (int from = 0; from < count; from += 100) {
      List<String> batch = keys.subList(from, Math.min(count, from + 100));
      client.transaction(txn -> {
        batch.forEach(key -> txn.put(key, value));
        return batch;
      });
    }
    return keys;
  }

  @ContractTest
  void severalPages_keysChangeMeanwhile_seesOneRevision(KvorumClient client) {
    List<String> keys = fill(client, 500, "old");

    Scan<String, String> scan = client.scanPrefix("");
    assertThat(scan.revision()).isPositive();
    long overwritten = client.put("1300", "new");
    client.put("2000", "new");
    client.delete("1400");

    assertThat(scan.revision()).isLessThan(overwritten);
    assertThat(scan.stream().map(KeyValue::key)).containsExactlyElementsOf(keys);
    assertThat(scan.stream().map(KeyValue::value)).containsOnly("old");
  }

  @ContractTest
  void pagesExceedTheResponseLimit_scan_shrinksThem(TestNamespace namespace) {
    KeyValueStore<String, String> client =
        namespace
            .connect(builder -> builder.maxResponseBytes(10_000))
            .withNamespace(namespace.prefix());
    List<String> keys = fill(namespace.client(), 30, "x".repeat(3_000));

    assertThat(client.scanPrefix("").stream().map(KeyValue::key)).containsExactlyElementsOf(keys);

    client.put("1020", "x".repeat(11_000));
    assertFails(Reason.TOO_LARGE, NOT_APPLIED, () -> client.scanPrefix("").forEach(keyValue -> {}));
  }

  @ContractTest
  void prefixEndsInFf_scan_returnsExactlyItsKeysInUnsignedOrder(KvorumClient client) {
    KeyValueStore<String, String> store = client.withNamespace("a").withCodec(HEX, Codec.string());
    List.of("ffff", "ff", "02", "01ff00", "01ff", "01fe").forEach(key -> store.put(key, ""));
    client.put("b", "the next namespace");

    assertThat(store.scanPrefix("01ff"))
        .extracting(KeyValue::key)
        .containsExactly("01ff", "01ff00");
    assertThat(store.scanPrefix("ff")).extracting(KeyValue::key).containsExactly("ff", "ffff");
    assertThat(store.scanRange("02", "ffff")).extracting(KeyValue::key).containsExactly("02", "ff");
    assertThat(store.deletePrefix("ffff")).isEqualTo(1);
  }

  @ContractTest
  void noNamespace_emptyOrZeroBounds_haveNoSpecialMeaning(TestNamespace namespace) {
    KvorumClient root = namespace.connect();
    String key = namespace.prefix() + "k";
    root.put(key, "v");
    KeyValueStore<Bytes, Bytes> raw = root.withCodec(Codec.bytes(), Codec.bytes());

    assertThat(root.scanRange(key, "")).isEmpty();
    assertThat(root.scanRange(key, "\0")).isEmpty();
    assertThat(root.scanRange("", "\0")).isEmpty();
    assertThat(root.scanRange("", "")).isEmpty();
    assertThat(root.scanRange(key, key).revision()).isPositive();
    assertThat(raw.scanRange(Bytes.utf8(""), Bytes.utf8(key + "\0")).stream().map(KeyValue::key))
        .contains(Bytes.utf8(key));
    assertThat(root.countPrefix("")).isPositive();
  }

  @ContractTest
  void undecodableKey_next_throwsAndSkipsIt(KvorumClient client) {
    client.withCodec(HEX, Codec.string()).put("61ff", "v");
    client.put("b", "v");
    Iterator<KeyValue<String, String>> keys = client.scanPrefix("").iterator();

    assertFails(Reason.CODEC_FAILED, NOT_APPLIED, keys::next);

    assertThat(keys.next().key()).isEqualTo("b");
    assertThatThrownBy(keys::next).isInstanceOf(NoSuchElementException.class);
  }

  @ContractTest
  void severalPages_reversedOrLimited_returnsThoseKeys(KvorumClient client) {
    List<String> keys = fill(client, 300, "v");
    List<String> descending = keys.stream().sorted(Comparator.reverseOrder()).toList();
    Scan<String, String> scan = client.scanPrefix("");

    assertThat(scan.reversed()).extracting(KeyValue::key).isEqualTo(descending);
    assertThat(scan.limit(130).keys()).isEqualTo(keys.subList(0, 130));
    assertThat(scan.limit(200).reversed().keys()).isEqualTo(descending.subList(0, 200));
    assertThat(scan.reversed().reversed().limit(1).limit(7).keys()).containsExactly(keys.get(0));
    assertThat(client.scanRange("1001", "1003").reversed().keys()).containsExactly("1002", "1001");
    assertThatIllegalArgumentException().isThrownBy(() -> scan.limit(0));
  }

  @ContractTest
  void valueExceedsTheResponseLimit_keysOrLimit_doNotTransferIt(TestNamespace namespace) {
    namespace.client().put("a", "small");
    namespace.client().put("b", "x".repeat(11_000));
    Scan<String, String> scan =
        namespace
            .connect(builder -> builder.maxResponseBytes(10_000).namespace(namespace.prefix()))
            .scanPrefix("");

    assertThat(scan.keys()).containsExactly("a", "b");
    assertThat(scan.limit(1)).extracting(KeyValue::value).containsExactly("small");
  }

  @ContractTest
  void usedScan_derived_keepsItsRevision(KvorumClient client) {
    client.put("a", "v");
    Scan<String, String> scan = client.scanPrefix("");
    long revision = scan.revision();

    client.put("b", "v");

    assertThat(scan.reversed().revision()).isEqualTo(revision);
    assertThat(scan.keys()).containsExactly("a");
  }
}
