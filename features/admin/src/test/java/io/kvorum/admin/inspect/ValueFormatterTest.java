package io.kvorum.admin.inspect;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.admin.inspect.KubernetesValues.PASSWORD;
import static io.kvorum.admin.inspect.KubernetesValues.SECRET_JSON;
import static io.kvorum.admin.inspect.KubernetesValues.envelope;
import static io.kvorum.admin.inspect.KubernetesValues.message;
import static io.kvorum.admin.inspect.KubernetesValues.string;
import static io.kvorum.admin.inspect.KubernetesValues.varint;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.admin.KeyVersion;
import io.kvorum.proto.admin.KubernetesObject;
import io.kvorum.proto.admin.Value;
import io.kvorum.proto.admin.Value.Format;
import io.kvorum.proto.admin.ValueOptions;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ValueFormatterTest {
  private static final ValueFormatter MASKING = formatter(Integer.MAX_VALUE, false);
  private static final ValueFormatter REVEALING = formatter(Integer.MAX_VALUE, true);
  private static final String SECRET_KEY = "/registry/secrets/shop/db";

  private static ValueFormatter formatter(int maxBytes, boolean revealsSecrets) {
    return new ValueFormatter(
        ValueOptions.newBuilder().setMaxBytes(maxBytes).setRevealSecrets(revealsSecrets).build());
  }

  private static StoredKeyValue kv(String key, ByteString value) {
    return new StoredKeyValue(copyFromUtf8(key), value, 3, 17, 5, 7);
  }

  private static Value format(ValueFormatter formatter, ByteString value) {
    return formatter.format(kv("k", value)).getValue();
  }

  private static String content(ValueFormatter formatter, ByteString value) {
    return format(formatter, value).getContent().toStringUtf8();
  }

  private static void assertMasked(String key, ByteString value) {
    String hex = HexFormat.of().formatHex(copyFromUtf8("hunter2").toByteArray());
    assertThat(MASKING.format(kv(key, value)).toString()).doesNotContain("hunter2", hex);
    assertThat(MASKING.searchableText(kv(key, value))).doesNotContain("hunter2", hex);
  }

  @Test
  void text_formatted_isUnchanged() {
    ByteString text = copyFromUtf8("naïve\t€\r\n");

    assertThat(MASKING.format(kv("k", text)))
        .isEqualTo(
            KeyVersion.newBuilder()
                .setCreateRevision(3)
                .setModRevision(17)
                .setVersion(5)
                .setLease(7)
                .setValue(Value.newBuilder().setSize(12).setFormat(Format.TEXT).setContent(text))
                .build());
  }

  @Test
  void controlCharactersOrInvalidUtf8_formatted_areBinary() {
    for (String hex : List.of("6100", "1b5b324a", "7f", "c29b", "61ff", "e282", "eda080")) {
      Value value = format(MASKING, ByteString.fromHex(hex));

      assertThat(value.getFormat()).as(hex).isEqualTo(Format.BINARY);
      assertThat(value.getContent()).isEqualTo(ByteString.fromHex(hex));
    }
  }

  @Test
  void longValue_truncated_endsAtCharacterBoundary() {
    ByteString text = copyFromUtf8("a€b");

    assertThat(content(formatter(0, false), text)).isEmpty();
    assertThat(content(formatter(3, false), text)).isEqualTo("a");
    assertThat(content(formatter(4, false), text)).isEqualTo("a€");
    assertThat(format(formatter(4, false), text).getTruncated()).isTrue();
    assertThat(format(formatter(5, false), text).getTruncated()).isFalse();
    assertThat(format(formatter(2, false), ByteString.fromHex("008080")).getContent()).hasSize(2);
  }

  @Test
  void maxBytes_outOfBounds_isRejectedOrCapped() {
    assertThatThrownBy(() -> formatter(-1, false)).hasMessageStartingWith("INVALID_ARGUMENT");
    assertThat(format(MASKING, ByteString.copyFrom(new byte[3 << 20])).getContent().size())
        .isEqualTo(2 << 20);
  }

  @Test
  void deployment_formatted_namesItsFields() {
    Value value = format(MASKING, KubernetesValues.deployment());

    assertThat(value.getFormat()).isEqualTo(Format.KUBERNETES);
    assertThat(value.getMasked()).isFalse();
    assertThat(value.getKubernetes()).isEqualTo(identity("apps/v1", "Deployment", "web"));
    assertThat(value.getContent().toStringUtf8())
        .isEqualTo(
            """
            apiVersion: apps/v1
            kind: Deployment
            metadata:
              name: web
              namespace: shop
              uid: 0b6f3c1e-7a52-4f0d-9c1b-2f4e8a6d5c37
              generation: 2
              creationTimestamp: 2023-11-14T22:13:20Z
              labels:
                app: web
                tier: front
              annotations:
                note: |
                  first line
                  second line
              ownerReferences:
              - kind: Shop
                name: main
                controller: true
              managedFields: <managed by kubectl>
            spec:
              replicas: 3
              selector:
                matchLabels:
                  app: web
              template:
                spec:
                  containers:
                  - name: nginx
                    image: nginx:1.27
                    ports:
                    - name: http
                      containerPort: 8080
                      protocol: TCP
                    env:
                    - name: DB_HOST
                      value: postgres
                    resources:
                      limits:
                        cpu: 500m
            """);
  }

  @Test
  void zeroValues_formatted_areShownOnlyIfTheyWereSet() {
    ByteString scaledDown = message(2, varint(1, 0), varint(5, 0), varint(7, 0));
    ByteString claim = message(2, string(3, ""), string(5, ""));
    ByteString rule = message(2, string(1, "get"), string(2, ""));

    assertThat(fields("apps/v1", "Deployment", scaledDown)).isEqualTo("spec:\n  replicas: 0\n");
    assertThat(fields("v1", "ConfigMap", varint(4, 0))).isEqualTo("immutable: false\n");
    assertThat(fields("v1", "PersistentVolumeClaim", claim))
        .isEqualTo("spec:\n  storageClassName: \"\"\n");
    assertThat(fields("rbac.authorization.k8s.io/v1", "Role", rule, message(2)))
        .isEqualTo("rules:\n- verbs:\n  - get\n  apiGroups:\n  - \"\"\n- {}\n");
  }

  @Test
  void typesWithTheirOwnYamlForm_formatted_haveThatForm() {
    ByteString budget =
        message(
            2,
            message(1, varint(1, 0), varint(2, 7), string(3, "")),
            message(3, varint(1, 1), varint(2, 0), string(3, "25%")));
    ByteString lease = message(2, message(4, varint(1, 1_700_000_000), varint(2, 123_456_000)));
    ByteString volume = message(1, string(1, "tmp"), message(2, message(2, string(1, ""))));

    assertThat(fields("policy/v1", "PodDisruptionBudget", budget))
        .isEqualTo("spec:\n  minAvailable: 7\n  maxUnavailable: 25%\n");
    assertThat(fields("coordination.k8s.io/v1", "Lease", lease))
        .isEqualTo("spec:\n  renewTime: 2023-11-14T22:13:20.123456Z\n");
    assertThat(fields("v1", "Pod", message(2, volume)))
        .isEqualTo("spec:\n  volumes:\n  - name: tmp\n    emptyDir: {}\n");
  }

  @Test
  void unknownKindOrField_formatted_isNumbered() {
    ByteString metadata = message(1, message(9, varint(1, 1_700_000_000)));
    ByteString spec = message(2, varint(1, 0), KubernetesValues.entry(99, "app", "web"));

    assertThat(fields("apps/v9", "Deployment", metadata, spec))
        .isEqualTo(
            "metadata:\n  deletionTimestamp: 2023-11-14T22:13:20Z\n2:\n  1: 0\n  99: app = web\n");
    assertThat(fields("apps/v1", "Deployment", spec))
        .isEqualTo("spec:\n  replicas: 0\n  99: app = web\n");
  }

  @Test
  void managedFields_formatted_areOneSortedLineOfBoundedLength() {
    ByteString kubectl = message(17, string(1, "kubectl"), message(4, varint(1, 17)));
    ByteString helm = message(17, string(1, "helm"));
    ByteString[] many = new ByteString[10_000];
    Arrays.setAll(many, i -> message(17, string(1, "m" + i)));

    assertThat(fields("v1", "Pod", message(1, kubectl, helm, kubectl)))
        .isEqualTo("metadata:\n  managedFields: <managed by helm, kubectl>\n");
    assertThat(fields("v1", "Pod", message(1, many))).endsWith(", ...>\n").hasSizeLessThan(300);
  }

  /// Returns the content after the lines for `apiVersion` and `kind`.
  private static String fields(String apiVersion, String kind, ByteString... fields) {
    return content(MASKING, envelope(apiVersion, kind, fields)).split("\n", 3)[2];
  }

  private static KubernetesObject identity(String apiVersion, String kind, String name) {
    return KubernetesObject.newBuilder()
        .setApiVersion(apiVersion)
        .setKind(kind)
        .setNamespace("shop")
        .setName(name)
        .build();
  }

  @Test
  void object_truncatedAtAnyLength_isPrefixOfItsFullText() {
    String full = content(MASKING, KubernetesValues.deployment());

    for (int length = 0; length <= full.length(); length++) {
      Value value = format(formatter(length, false), KubernetesValues.deployment());

      assertThat(value.getContent().toStringUtf8()).isEqualTo(full.substring(0, length));
      assertThat(value.getTruncated()).isEqualTo(length < full.length());
      assertThat(value.getKubernetes().getName()).isEqualTo("web");
    }
  }

  @Test
  void secret_formatted_hidesItsDataUnlessRevealed() {
    assertThat(format(MASKING, KubernetesValues.secret()).getMasked()).isTrue();
    assertThat(content(MASKING, KubernetesValues.secret()))
        .endsWith(
            """
              annotations:
                kapp.k14s.io/original: <masked>
                kubectl.kubernetes.io/last-applied-configuration: <masked>
                token-secret.value: <masked>
            data:
              password: <masked>
              key: <masked>
            type: Opaque
            stringData:
              token: <masked>
            """);
    assertThat(format(REVEALING, KubernetesValues.secret()).getMasked()).isFalse();
    assertThat(content(REVEALING, KubernetesValues.secret()))
        .contains("  password: " + PASSWORD + "\n  key: 0x00ff10\n")
        .doesNotContain("<masked>");
  }

  @Test
  void jsonSecret_formatted_hidesItsDataUnlessRevealed() {
    Value value = format(MASKING, copyFromUtf8(SECRET_JSON));

    assertThat(value.getMasked()).isTrue();
    assertThat(value.getKubernetes()).isEqualTo(identity("v1", "Secret", "db"));
    assertThat(value.getContent().toStringUtf8())
        .isEqualTo(
            """
            {"apiVersion":"v1","data":{"password":"<masked>","pin":"<masked>"},"kind":"Secret",\
            "metadata":{"annotations":{\
            "kubectl.kubernetes.io/last-applied-configuration":"<masked>","Zoë":"<masked>"},\
            "name":"db","namespace":"shop"}, "stringData" : "<masked>","type":"Opaque"}
            """);
    assertThat(content(REVEALING, copyFromUtf8(SECRET_JSON))).isEqualTo(SECRET_JSON);
  }

  @Test
  void customResourceThatRefersToSecret_formatted_isIdentifiedAndUnchanged() {
    String json =
        """
        {"apiVersion":"example.com/v1","kind":"Gateway","data":{"a":"b"},
         "metadata":{"name":"edge","namespace":"shop"},"spec":{"kind":"Secret","name":"db"}}\
        """;

    Value value = format(MASKING, copyFromUtf8(json));

    assertThat(value.getFormat()).isEqualTo(Format.TEXT);
    assertThat(value.getContent().toStringUtf8()).isEqualTo(json);
    assertThat(value.getKubernetes()).isEqualTo(identity("example.com/v1", "Gateway", "edge"));
  }

  @Test
  void secret_cutOffAtAnyByte_staysMasked() {
    ByteString object = KubernetesValues.secretObject();
    ByteString json = copyFromUtf8(SECRET_JSON);
    int endOfKind = SECRET_JSON.indexOf(",\"metadata");

    for (int length = 0; length < object.size(); length++) {
      assertMasked("k", KubernetesValues.secret().substring(0, length));
      assertMasked("k", envelope("v1", "Secret", object.substring(0, length)));
    }
    for (int length = 0; length < json.size(); length++) {
      assertMasked(length < endOfKind ? SECRET_KEY : "k", json.substring(0, length));
    }
  }

  @Test
  void secret_inUnexpectedShape_staysMasked() {
    ByteString data = KubernetesValues.entry(2, "password", PASSWORD);

    assertMasked("k", envelope("v1", "Secret", string(2, PASSWORD), string(9, PASSWORD)));
    assertMasked("k", envelope("v1", "Secret", message(1, data), message(3, data)));
    assertMasked("k", envelope("v1", "Secret", copyFromUtf8(SECRET_JSON)));
    assertMasked("k", envelope("v1", "", data));
    assertMasked("k", copyFromUtf8("{\"kind\":\"Other\",\"apiVersion\":\"v1\"}" + SECRET_JSON));
    assertMasked("k", copyFromUtf8(SECRET_JSON).concat(ByteString.fromHex("ff")));
    assertMasked("k", copyFromUtf8("{\"a\":" + "[".repeat(100_000) + SECRET_JSON));
    assertMasked(SECRET_KEY, copyFromUtf8(PASSWORD));
  }

  /// Fails if a regenerated table exposes another field, which must then be reviewed.
  @Test
  void secret_withDataInAnyField_showsOnlyReviewedFields() {
    ByteString pair = KubernetesValues.entry(1, "key", PASSWORD).substring(2);
    List<Integer> shownMetadata = List.of(1, 2, 3, 4, 5, 6, 11, 14);

    for (int number = 1; number < 100; number++) {
      for (ByteString field : List.of(string(number, PASSWORD), message(number, pair))) {
        if (number != 1 && number != 3) {
          assertMasked("k", envelope("other/v2", "Secret", field));
        }
        if (!shownMetadata.contains(number)) {
          assertMasked("k", envelope("v1", "Secret", message(1, field)));
        }
      }
    }
  }

  @Test
  void encryptedSecret_formatted_showsItsProvider() {
    ByteString encrypted = copyFromUtf8("k8s:enc:aescbc:v1:key1:\0\1");

    assertThat(MASKING.format(kv(SECRET_KEY, encrypted)).getValue().getContent())
        .isEqualTo(encrypted);
  }

  @Test
  void deeplyNestedObject_formatted_printsTheRestAsBytes() {
    ByteString nested = string(1, "core");
    for (int depth = 0; depth < 5_000; depth++) {
      nested = message(2, nested);
    }

    List<String> lines = content(MASKING, envelope("v1", "Widget", nested)).lines().toList();

    assertThat(lines).hasSize(23);
    assertThat(lines.getLast()).startsWith("  ".repeat(20) + "2: 0x12");
  }

  @Test
  void objectThatExpandsWhenIndented_decoded_isLimited() {
    ByteString nested = string(1, "a" + "\n".repeat(1 << 20));
    for (int depth = 0; depth < 15; depth++) {
      nested = message(2, nested);
    }
    ByteString value = envelope("v1", "Widget", nested);

    assertThat(format(MASKING, value).getContent().size()).isEqualTo(2 << 20);
    assertThat(MASKING.searchableText(kv("k", value)).length())
        .isLessThanOrEqualTo(2 * value.size());
  }

  @Test
  void nestedObject_searched_allocatesASmallMultipleOfItsSize() {
    ByteString nested = string(1, "€" + "\n".repeat(1_400_000));
    for (int depth = 0; depth < 18; depth++) {
      nested = message(2, nested);
    }
    ByteString value = ByteString.copyFrom(envelope("v1", "Widget", nested).toByteArray());
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    String text = MASKING.searchableText(kv("k", value));

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(40L * value.size());
    assertThat(text.length()).isBetween(value.size(), 2 * value.size());
  }

  @Test
  void secretThatExpandsWhenMasked_searched_isLimited() {
    ByteString value =
        copyFromUtf8("{\"kind\":\"Secret\",\"data\":{" + "\"\":0,".repeat(280_000) + "\"€\":0}}");

    assertThat(MASKING.searchableText(kv("k", value)).length())
        .isBetween(value.size(), 2 * value.size());
  }

  @Test
  void damagedObjects_formatted_yieldTextOrBinaryWithoutFailing() {
    Random random = new Random(38);
    List<ByteString> values =
        List.of(
            KubernetesValues.deployment(), KubernetesValues.secret(), copyFromUtf8(SECRET_JSON));

    for (int i = 0; i < 10_000; i++) {
      byte[] bytes = values.get(i % values.size()).toByteArray();
      for (int changes = random.nextInt(1, 4); changes > 0; changes--) {
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      }
      Value value = format(i % 2 == 0 ? MASKING : REVEALING, ByteString.copyFrom(bytes));

      assertThat(value.getFormat() == Format.BINARY || Utf8Text.isText(value.getContent()))
          .isTrue();
    }
  }
}
