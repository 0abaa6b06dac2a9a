package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import java.util.List;

/// Encodes objects as the Kubernetes API server does, which includes the fields that are empty.
final class KubernetesValues {
  static final String PASSWORD = "hunter2-correct-horse";

  static final String SECRET_JSON =
      """
      {"apiVersion":"v1","data":{"password":"%1$s","pin":4711},"kind":"Secret","metadata":{\
      "annotations":{"kubectl.kubernetes.io/last-applied-configuration":"{\\"data\\":\\"%1$s\\"}",\
      "Zoë":"%1$s"},"name":"db","namespace":"shop"}, "stringData" : ["%1$s"],"type":"Opaque"}
      """
          .formatted(PASSWORD);

  private KubernetesValues() {}

  static ByteString deployment() {
    ByteString container =
        message(
            2,
            string(1, "nginx"),
            string(2, "nginx:1.27"),
            string(5, ""),
            message(6, string(1, "http"), varint(2, 0), varint(3, 8080), string(4, "TCP")),
            entry(7, "DB_HOST", "postgres"),
            message(8, message(1, string(1, "cpu"), message(2, string(1, "500m")))));
    return envelope(
        "apps/v1",
        "Deployment",
        metadata(
            "web",
            entry(11, "app", "web"),
            entry(11, "tier", "front"),
            entry(12, "note", "first line\nsecond line\n"),
            message(13, string(1, "Shop"), string(3, "main"), varint(6, 1)),
            message(
                17,
                string(1, "kubectl"),
                message(4, varint(1, 1_700_000_060), varint(2, 0)),
                message(7, string(1, "{\"f:spec\":{}}")))),
        message(
            2,
            varint(1, 3),
            message(2, entry(1, "app", "web")),
            message(3, message(2, container))));
  }

  static ByteString secret() {
    return envelope("v1", "Secret", secretObject());
  }

  static ByteString secretObject() {
    String copy = "{\"stringData\":{\"password\":\"" + PASSWORD + "\"}}";
    return ByteString.copyFrom(
        List.of(
            metadata(
                "db",
                entry(12, "kapp.k14s.io/original", copy),
                entry(12, "kubectl.kubernetes.io/last-applied-configuration", copy),
                entry(12, "token-secret.value", PASSWORD)),
            entry(2, "password", PASSWORD),
            message(2, string(1, "key"), message(2, ByteString.fromHex("00ff10"))),
            string(3, "Opaque"),
            entry(4, "token", PASSWORD)));
  }

  private static ByteString metadata(String name, ByteString... more) {
    return message(
        1,
        string(1, name),
        string(2, ""),
        string(3, "shop"),
        string(4, ""),
        string(5, "0b6f3c1e-7a52-4f0d-9c1b-2f4e8a6d5c37"),
        string(6, ""),
        varint(7, 2),
        message(8, varint(1, 1_700_000_000), varint(2, 0)),
        ByteString.copyFrom(List.of(more)));
  }

  static ByteString envelope(String apiVersion, String kind, ByteString... fields) {
    return ByteString.copyFrom(
        List.of(
            ByteString.copyFromUtf8("k8s\0"),
            message(1, string(1, apiVersion), string(2, kind)),
            message(2, fields),
            string(3, ""),
            string(4, "")));
  }

  static ByteString entry(int number, String key, String value) {
    return message(number, string(1, key), string(2, value));
  }

  static ByteString string(int number, String value) {
    return message(number, ByteString.copyFromUtf8(value));
  }

  static ByteString message(int number, ByteString... fields) {
    return encode(
        number, Field.newBuilder().addLengthDelimited(ByteString.copyFrom(List.of(fields))));
  }

  static ByteString varint(int number, long value) {
    return encode(number, Field.newBuilder().addVarint(value));
  }

  private static ByteString encode(int number, Field.Builder field) {
    return UnknownFieldSet.newBuilder().addField(number, field.build()).build().toByteString();
  }
}
