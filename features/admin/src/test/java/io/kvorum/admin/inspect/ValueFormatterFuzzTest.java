package io.kvorum.admin.inspect;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.kvorum.common.fuzz.FuzzTarget;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.admin.ValueOptions;
import java.util.List;
import java.util.stream.Stream;

/// Decodes each input as a stored value, with and without masking.
class ValueFormatterFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    return Stream.of(
            "k8s\0\n\f\n\2v1\22\6Secret\22\r\n\3\n\1n\22\6\n\1k\22\1v",
            "k8s\0\n\t\n\2v1\22\3Pod\22\14\n\3\n\1n\22\5\n\3a\nb",
            "{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{\"name\":\"n\"},\"data\":{\"k\":\"dg==\"}}",
            "k8s:enc:aescbc:v1:key:\1\2")
        .map(value -> value.getBytes(ISO_8859_1))
        .toList();
  }

  @Override
  public void fuzz(byte[] input) {
    StoredKeyValue kv =
        new StoredKeyValue(ByteString.copyFromUtf8("k"), ByteString.copyFrom(input), 3, 17, 5, 0);
    for (boolean reveals : List.of(false, true)) {
      ValueFormatter formatter =
          new ValueFormatter(
              ValueOptions.newBuilder()
                  .setMaxBytes(reveals ? 100 : 1 << 20)
                  .setRevealSecrets(reveals)
                  .build());
      var _ = formatter.format(kv);
      var _ = formatter.searchableText(kv);
    }
  }
}
