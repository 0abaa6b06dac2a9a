package io.kvorum.server.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import io.grpc.StatusException;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which non-canonical JSON is accepted (spec/api.md §6). [JsonMappingTest] covers canonical
/// JSON.
class RequestTranscoderTest {
  private static final int MAX_BYTES = 1_000_000;

  private static RangeRequest range(String json) throws Exception {
    return RangeRequest.parseFrom(read(json, RangeRequest.getDescriptor()));
  }

  private static InputStream read(String json, Descriptor type) throws StatusException {
    return RequestTranscoder.transcode(StandardCharsets.UTF_8.encode(json), type, MAX_BYTES);
  }

  @Test
  void fieldNames_inEitherSpelling_areAccepted() throws Exception {
    RangeRequest expected =
        RangeRequest.newBuilder()
            .setRangeEnd(ByteString.copyFromUtf8("b"))
            .setMinModRevision(17)
            .build();

    assertThat(range("{\"range_end\":\"Yg==\",\"min_mod_revision\":17}")).isEqualTo(expected);
    assertThat(range("{\"rangeEnd\":\"Yg==\",\"minModRevision\":17}")).isEqualTo(expected);
  }

  @Test
  void unknownFieldsAndNulls_parsed_areIgnored() throws Exception {
    assertThat(range("{\"new\":{\"limit\":[{},[1,\"}\"]]},\"key\":null,\"limit\":3}"))
        .isEqualTo(RangeRequest.newBuilder().setLimit(3).build());
  }

  /// PHP escapes slashes.
  @ParameterizedTest
  @ValueSource(strings = {"+/8=", "+/8", "-_8=", "-_8", "+\\/8="})
  void bytes_inAnyBase64Variant_areAccepted(String base64) throws Exception {
    assertThat(range("{\"key\":\"" + base64 + "\"}").getKey())
        .isEqualTo(ByteString.copyFrom(new byte[] {-5, -1}));
  }

  @ParameterizedTest
  @ValueSource(strings = {"1000", "\"1000\"", "1000.0", "1e3", "\"1.0E+3\""})
  void integers_inAnyNotation_areAccepted(String number) throws Exception {
    assertThat(range("{\"limit\":" + number + "}").getLimit()).isEqualTo(1_000);
  }

  @Test
  void maxId_parsed_isAccepted() throws Exception {
    InputStream request =
        read("{\"ID\":18446744073709551615}", MemberRemoveRequest.getDescriptor());

    assertThat(MemberRemoveRequest.parseFrom(request).getID()).isEqualTo(-1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '#',
      value = {"\"DESCEND\"|DESCEND", "2|DESCEND", "\"UPWARDS\"|NONE", "7|UNRECOGNIZED"})
  void enums_byNameOrNumber_areAccepted(String input, RangeRequest.SortOrder expected)
      throws Exception {
    assertThat(range("{\"sort_order\":" + input + "}").getSortOrder()).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"key\":\"YQ ==\"}",
        "{\"key\":\"Y\"}",
        "{\"key\":\"é\"}",
        "{\"key\":\"+-8=\"}",
        "{\"key\":1}",
        "{\"key\":[\"YQ==\"]}",
        "{\"limit\":1.5}",
        "{\"limit\":\"\"}",
        "{\"limit\":\"1 \"}",
        "{\"limit\":\"+1\"}",
        "{\"limit\":\"01\"}",
        "{\"limit\":\"1.\"}",
        "{\"limit\":\".0\"}",
        "{\"limit\":\"١\"}",
        "{\"limit\":9223372036854775808}",
        "{\"limit\":1e999999999}",
        "{\"limit\":\"1e-999999999\"}",
        "{\"limit\":\"100e2147483647\"}",
        "{\"limit\":-100e2147483647}",
        "{\"limit\":\"1e2147483647\"}",
        "{\"limit\":\"0.1e-2147483647\"}",
        "{\"sort_order\":100e2147483647}",
        "{\"limit\":true}",
        "{\"serializable\":\"true\"}",
        "{\"sort_order\":2147483648}",
        "{\"limit\":1,\"limit\":1}",
        "{\"min_mod_revision\":1,\"minModRevision\":1}",
        "{limit:1}",
        "{\"limit\":1,}",
        "{\"limit\":01}",
        "{\"a\":\"\\x\"}",
      })
  void invalidValues_parsed_areRejected(String json) {
    assertThatThrownBy(() -> range(json))
        .isInstanceOf(StatusException.class)
        .hasMessageStartingWith("INVALID_ARGUMENT: ");
  }

  @Test
  void twoFieldsInSameOneof_parsed_areRejected() {
    assertThatThrownBy(
            () -> read("{\"request_put\":{},\"request_range\":{}}", RequestOp.getDescriptor()))
        .hasMessageContaining("request_range");
    assertThatThrownBy(() -> read("{\"version\":1,\"value\":\"\"}", Compare.getDescriptor()))
        .hasMessageContaining("value");
  }

  @Test
  void unboundedNesting_isRejected() {
    assertThatThrownBy(() -> range("{\"a\":" + "[".repeat(100_000) + "]".repeat(100_000) + "}"))
        .hasMessageContaining("depth");
  }

  /// This JSON expands severalfold when transcoded to protobuf.
  @Test
  void oversizedRequest_isRejectedBeforeItIsComplete() {
    String json = "{\"filters\":[" + "-1,".repeat(MAX_BYTES / 3) + "-1]}";

    assertThatThrownBy(() -> read(json, WatchCreateRequest.getDescriptor()))
        .hasMessage("RESOURCE_EXHAUSTED: gRPC message exceeds maximum size 1000000");
  }

  @Test
  void longStrings_areSkippedIfUnusedAndOtherwiseRejected() throws Exception {
    String text = "x".repeat(MAX_BYTES);

    assertThat(range("{\"new\":\"" + text + "\",\"limit\":3}").getLimit()).isEqualTo(3);
    assertThatThrownBy(
            () -> read("{\"name\":\"" + text + "\"}", AuthUserAddRequest.getDescriptor()))
        .hasMessageStartingWith("INVALID_ARGUMENT: String value length");
  }

  /// The service rejects deeper nesting with etcd's error message.
  @Test
  void transactions_nestedToMaxDepth_areAccepted() throws Exception {
    int levels = 127;
    String json = "{\"success\":[{\"request_txn\":".repeat(levels) + "{}" + "}]}".repeat(levels);

    CodedInputStream request = CodedInputStream.newInstance(read(json, TxnRequest.getDescriptor()));
    int _ = request.setRecursionLimit(1_000);
    TxnRequest txn = TxnRequest.parseFrom(request);
    for (int level = 0; level < levels; level++) {
      txn = txn.getSuccess(0).getRequestTxn();
    }
    assertThat(txn).isEqualTo(TxnRequest.getDefaultInstance());
  }
}
