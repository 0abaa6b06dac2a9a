package io.kvorum.server.audit;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Struct;
import com.google.protobuf.util.JsonFormat;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.election.ProclaimRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.server.audit.AuditRecord.Result;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests the format of the audit log (spec/admin.md §7).
class AuditEncoderTest {
  private static final Result DENIED = new Result.Denied("no");
  private static final ByteString SECRET = copyFromUtf8("hunter2");

  private static String encode(String user, MessageLite request, Result result) {
    AuditRecord record =
        new AuditRecord(
            "a.B/C", Optional.of(user), "127.0.0.1:9", request, AuditDetails.NONE, result);
    return new String(AuditEncoder.encode(Instant.ofEpochSecond(86_400), record), UTF_8);
  }

  private static String abbreviated(MessageLite request, Result result) {
    return AuditLines.abbreviate(encode("u", request, result).strip());
  }

  private static PutRequest put(ByteString key) {
    return PutRequest.newBuilder().setKey(key).setValue(SECRET).build();
  }

  private static RequestOp.Builder putOp(String key) {
    return RequestOp.newBuilder().setRequestPut(put(copyFromUtf8(key)));
  }

  private static Result applied(MessageLite response) {
    return new Result.Applied(new ApplyResult.Applied(response, 17));
  }

  @Test
  void appliedPut_encoded_isOneLineOfJson() {
    PutRequest put = put(copyFromUtf8("/a")).toBuilder().setLease(-2).build();

    assertThat(encode("alice", put, applied(PutResponse.getDefaultInstance())))
        .isEqualTo(
            """
            {"time":"1970-01-02T00:00:00.000Z","method":"a.B/C","principal":"alice",\
            "address":"127.0.0.1:9","keys":[{"op":"put","key":"/a"}],"lease":"fffffffffffffffe",\
            "result":"ok","revision":17}
            """);
  }

  @Test
  void hostileNameAndKey_encoded_cannotBreakOrForgeALine() throws Exception {
    String hostile = "\"}\n{\"result\":\"ok\\\r\0\u0085\u2028\u001b[2J😀";

    String line = encode(hostile, put(copyFromUtf8(hostile)), DENIED);

    assertThat(line).matches("[ -~]+\n");
    Struct.Builder parsed = Struct.newBuilder();
    JsonFormat.parser().merge(line, parsed);
    assertThat(parsed.getFieldsOrThrow("principal").getStringValue()).isEqualTo(hostile);
    assertThat(parsed.getFieldsOrThrow("result").getStringValue()).isEqualTo("denied");
    Struct key = parsed.getFieldsOrThrow("keys").getListValue().getValues(0).getStructValue();
    assertThat(key.getFieldsOrThrow("key").getStringValue()).isEqualTo(hostile);
  }

  @Test
  void keyThatIsNotUtf8_encoded_isBase64() {
    assertThat(abbreviated(put(ByteString.fromHex("ff0a22")), DENIED))
        .contains("{op:put,key_base64:/woi}");
  }

  @Test
  void longKey_encoded_isTruncatedAtACharacterBoundary() {
    String start = "k".repeat(AuditEncoder.MAX_STRING_BYTES - 1);

    assertThat(abbreviated(put(copyFromUtf8(start + "€€")), DENIED))
        .contains("{op:put,key:" + start + ",key_size:517}");
  }

  @Test
  void nestedTransaction_encoded_listsTheWritesThatRanOrElseEverything() {
    TxnRequest.Builder nested =
        TxnRequest.newBuilder().addSuccess(putOp("c")).addFailure(putOp("d"));
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(Compare.newBuilder().setKey(copyFromUtf8("x")).setValue(SECRET))
            .addSuccess(putOp("a"))
            .addFailure(
                RequestOp.newBuilder()
                    .setRequestRange(RangeRequest.newBuilder().setKey(copyFromUtf8("y"))))
            .addFailure(RequestOp.newBuilder().setRequestTxn(nested))
            .build();
    TxnResponse response =
        TxnResponse.newBuilder()
            .addResponses(ResponseOp.getDefaultInstance())
            .addResponses(
                ResponseOp.newBuilder().setResponseTxn(TxnResponse.newBuilder().setSucceeded(true)))
            .build();

    assertThat(abbreviated(txn, applied(response)))
        .isEqualTo("C,principal:u,keys:[{op:put,key:c}],result:ok,revision:17,succeeded:false");
    assertThat(abbreviated(txn, DENIED))
        .contains("[{op:put,key:a},{op:put,key:c},{op:put,key:d},{op:read,key:x},{op:read,key:y}]");
  }

  @Test
  void tooManyKeys_encoded_areCounted() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < AuditEncoder.MAX_KEYS + 3; i++) {
      txn.addSuccess(putOp("k" + i));
    }

    assertThat(abbreviated(txn.build(), DENIED)).contains("{op:put,key:k127}],keys_omitted:3,");
  }

  @Test
  void longKeysThatNeedEscaping_encoded_fitInABoundedLine() {
    String key = "\1".repeat(600);
    RequestOp.Builder read =
        RequestOp.newBuilder()
            .setRequestRange(
                RangeRequest.newBuilder().setKey(copyFromUtf8(key)).setRangeEnd(copyFromUtf8(key)));
    TxnRequest.Builder reads = TxnRequest.newBuilder();
    TxnRequest.Builder writes = TxnRequest.newBuilder();
    for (int i = 0; i < AuditEncoder.MAX_KEYS; i++) {
      reads.addSuccess(read);
      writes.addSuccess(putOp(key));
    }
    Result applied = applied(TxnResponse.newBuilder().setSucceeded(true).build());

    assertThat(encode("u", reads.build(), DENIED).length()).isLessThan(12 << 10);
    assertThat(encode("u", reads.build(), DENIED)).contains("\"keys_omitted\":127,");
    assertThat(encode(key, writes.build(), applied).length()).isBetween(64 << 10, 80 << 10);
  }

  @Test
  void requestsWithSecrets_encoded_omitThem() {
    String secret = SECRET.toStringUtf8();
    List<MessageLite> requests =
        List.of(
            AuthenticateRequest.newBuilder().setName("n").setPassword(secret).build(),
            AuthUserAddRequest.newBuilder().setPassword(secret).setHashedPassword(secret).build(),
            AuthUserChangePasswordRequest.newBuilder()
                .setPassword(secret)
                .setHashedPassword(secret)
                .build(),
            CampaignRequest.newBuilder().setValue(SECRET).build(),
            ProclaimRequest.newBuilder().setValue(SECRET).build());

    assertThat(requests)
        .allSatisfy(request -> assertThat(encode("u", request, DENIED)).doesNotContain(secret));
  }
}
